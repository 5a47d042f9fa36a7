#pragma once

#include <string>

#include "tests/support/catch.h"

/// Fails the test with both texts unless the first contains the second. Catch2's matcher for this
/// has another name in each of its versions.
#define REQUIRE_CONTAINS(text, part)                     \
  do {                                                   \
    const std::string whole_text = (text);               \
    INFO(whole_text);                                    \
    REQUIRE(whole_text.find(part) != std::string::npos); \
  } while (false)
