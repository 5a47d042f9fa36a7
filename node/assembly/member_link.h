#pragma once

#include "node/assembly/cluster_member.h"
#include "node/console/cluster_link.h"

namespace millrace::node {

/// Carries the console's calls to the ClusterMember on the metadata loop, and the results back.
/// Owned by NodePages.
class MemberLink final : public ClusterLink {
 public:
  MemberLink(ClusterMember& member, Loop& member_loop, Loop& http_loop)
      : member_(member), member_loop_(member_loop), http_loop_(http_loop) {}

  void view(OnView done) override {
    member_loop_.post([this, done = std::move(done)]() mutable {
      http_loop_.post([view = member_.view(), done = std::move(done)]() mutable {
        std::move(done)(std::move(view));
      });
    });
  }

  void send(NodeId to, SharedBytes request, Duration timeout, OnResponse done) override {
    auto return_to_http = [this, done = std::move(done)](Result<SharedBytes> response) mutable {
      http_loop_.post([response = std::move(response), done = std::move(done)]() mutable {
        std::move(done)(std::move(response));
      });
    };
    member_loop_.post([this, to, request = std::move(request), timeout,
                       done = std::move(return_to_http)]() mutable {
      const controller::ImagePtr image = member_.view().image;
      const controller::Broker* const broker = image->broker(to);
      if (broker != nullptr && broker->versions.max < kReportsVersion) {
        return std::move(done)(fail(ErrorCode::kUnsupportedVersion,
                                    "it runs an older release, which sends no reports"));
      }
      member_.ask(to, std::move(request), timeout, std::move(done));
    });
  }

 private:
  ClusterMember& member_;
  Loop& member_loop_;
  Loop& http_loop_;
};

}  // namespace millrace::node
