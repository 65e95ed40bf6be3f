package com.example.mvstore;

import io.mooring.api.storage.tck.EngineCrashTck;

class CrashTest extends EngineCrashTck {
  @Override
  protected String engineName() {
    return "mvstore";
  }
}
