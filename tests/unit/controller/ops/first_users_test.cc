#include "controller/controller.h"
#include "controller/metadata/apply.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/snapshot.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

ScramChange user(const std::string& name, bool is_deleted = false) {
  if (is_deleted) return {{name, ScramMechanism::kSha256}, std::nullopt};
  return {{name, ScramMechanism::kSha256}, ScramCredential{"salt", "stored", "server", 4096}};
}

/// A controller whose log commits at once.
struct NewCluster {
  explicit NewCluster(const ImagePtr& image = MetadataImage::empty())
      : controller(image, settings, Random(1)) {
    controller.become_active(now);
  }

  void run(const Command& command) {
    controller.step(0, command, now);
    controller.on_committed(controller.speculative()->end_offset());
  }
  void bring(const std::string& name) { run({AlterScramCredentials{{user(name)}, true}}); }
  [[nodiscard]] const ScramCredentials& users() const {
    return *controller.committed()->scram_credentials();
  }

  Settings settings;
  MonotonicTime now;
  Controller controller;
};

}  // namespace

TEST_CASE("first users come once, and no late node brings a deleted one back") {
  NewCluster cluster;
  cluster.run({FormCluster{Uuid({1})}});
  cluster.bring("admin");
  REQUIRE(cluster.users().size() == 1);
  cluster.bring("other");
  REQUIRE(cluster.users().size() == 1);
  cluster.run({AlterScramCredentials{{user("admin", true)}}});
  REQUIRE(cluster.users().empty());
  cluster.bring("admin");
  REQUIRE(cluster.users().empty());

  // Nor after a snapshot, which has no credential any more.
  const auto& image = *cluster.controller.committed();
  const auto loaded = load_image(image.end_offset(), records_of(image));
  REQUIRE_OK(loaded);
  REQUIRE(state_hash(**loaded) == state_hash(image));
  REQUIRE(computed_state_hash(image) == state_hash(image));
  NewCluster restarted(*loaded);
  restarted.bring("admin");
  REQUIRE(restarted.users().empty());
  restarted.run({AlterScramCredentials{{user("ann")}}});
  REQUIRE(restarted.users().size() == 1);
}

}  // namespace millrace::controller
