package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.fuzz.Allocation;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class XmlReaderTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          <a>%s</a> | <#/>
          <a>%s</a> | <# #=""/>
          <a>%s</a> | <# xmlns:#="#"/>
          <a>%s</a> | &lt;<!---->
          <a>%s</a> | <#>
          <a %s/> | 'a##="" '
          """)
  void theParserAllocatesAboutWhatWasReserved(String form, String part) {
    byte[] xml = form.formatted(Allocation.repeat(part)).getBytes(UTF_8);
    Allocation.assertAtMost(
        3L * WriteRoutes.HEAP_PER_XML_BYTE * xml.length, part, () -> XmlReader.read(xml));
  }
}
