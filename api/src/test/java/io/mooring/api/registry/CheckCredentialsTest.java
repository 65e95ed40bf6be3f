package io.mooring.api.registry;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CheckCredentialsTest {

  private static String record(String fields) {
    return ("{" + fields + ",'endpoints':['http://h:1/?a'],'Addr':'h:1'}").replace('\'', '"');
  }

  private static void assertMasked(String stored, String expected) {
    assertThat(CheckCredentials.maskRecord(record(stored))).isEqualTo(record(expected));
  }

  @Test
  void onlyCredentialsAreMasked() {
    assertMasked(
        "'checks':[{'id':'http://h/?ab','url':'http://h/?ab','headers':{'A':'b'},'body':'cd'}]",
        "'checks':[{'id':'http://h/?**','url':'http://h/?**','headers':{'A':'*'},'body':'**'}]");
    assertMasked(
        "'details':{'checks':{'http':{'Name':'a?b','Definition':{'HTTP':'http://u:p@h/a@b#c'}}}}",
        "'details':{'checks':{'http':{'Name':'a?b','Definition':{'HTTP':'http://***@h/a@b#*'}}}}");
    assertMasked(
        "'id':'a://b?c','metadata':{'body':'a'},'checks':[{'id':'a?b','reason':'c'}]",
        "'id':'a://b?c','metadata':{'body':'a'},'checks':[{'id':'a?b','reason':'c'}]");
  }

  @Test
  void anySpellingThatMembersAcceptIsMasked() {
    assertMasked(
        "'checks' : [ { 'Body' /* a */ : 'a\\'b' , 'Headers' : { 'Pin' : 1234 } } ]",
        "'checks' : [ { 'Body' /* a */ : '****' , 'Headers' : { 'Pin' : 0    } } ]");
    assertMasked(
        "'checks':[{'url':'http:\\/\\/u@h\\/\\u003fa\\u003db'}]",
        "'checks':[{'url':'http:\\/\\/*@h\\/\\u003f********'}]");
    assertMasked(
        "'checks':[{'body':'%s','url':'tcp://h:1?a'}]".formatted("a".repeat(40_000)),
        "'checks':[{'body':'%s','url':'tcp://h:1?*'}]".formatted("*".repeat(40_000)));
  }

  @Test
  void theValuesOfOtherApplicationsAreUnchanged() {
    String checks = "\"checks\":[{\"body\":\"a\"}";
    for (String value : new String[] {"{" + checks + "]}", "{" + checks, checks}) {
      assertThat(CheckCredentials.maskRecord(value)).isEqualTo(value);
    }
  }
}
