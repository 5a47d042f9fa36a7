#include "storage/log/producer_eviction.h"

#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

TEST_CASE("producer eviction: the oldest of all logs go, and open transactions stay") {
  sim::LogDriver quiet;
  sim::LogDriver busy;
  kafka::ValidatedBatch open = sim::make_batch({.producer = 1});
  open.header.attributes |= 0x10;  // transactional
  REQUIRE_OK(quiet.log().append(open, quiet.epoch, {}, quiet.now));
  busy.now = quiet.now + 1;
  for (int producer = 2; producer < 12; ++producer) {
    quiet.put({.producer = producer});
    busy.put({.producer = producer});
  }
  const std::array logs{&quiet.log(), &busy.log()};
  REQUIRE(evict_producers(logs, 11) == 11);
  REQUIRE(busy.log().producers().producers().size() == 10);
  REQUIRE(evict_producers(logs, 0) == 1);
  REQUIRE(quiet.log().producers().open_transactions().size() == 1);
}

TEST_CASE("producer eviction: idle established producers make room for new ones") {
  sim::LogDriver driver({.producers_max = 20});
  for (int producer = 0; producer < 20; ++producer)
    driver.put({.producer = producer, .sequence = 5});
  driver.now = driver.now + 1;
  for (int producer = 20; producer < 60; ++producer) driver.put({.producer = producer});
  REQUIRE(driver.log().producers().new_producers().size() == 6);
  REQUIRE(driver.put({.producer = 54}).duplicate);
  driver.log().set_config({.producers_max = 3});
  REQUIRE(driver.log().producers().producers().size() == 3);
}

}  // namespace

}  // namespace millrace::storage
