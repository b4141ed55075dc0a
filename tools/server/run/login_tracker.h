// LoginTracker: keeps the credentials in the LoginStore equal to those in the metadata.
//
// Controllers that log in to each other with SCRAM need the credentials before they can elect a leader, and only a
// leader knows which records are committed. So until there is a leader, a controller accepts all credentials in its
// local files, even if they are not committed: those in the bootstrap records, the newest snapshot and the log.
// A connection that has used such a credential is closed if the committed records lack it at the moment when this node
// has first caught up with a leader.
// Owner: the server. Runs on shard 0.
#pragma once

#include <memory>
#include <vector>

#include "engine/base/batch.h"
#include "engine/core/node/node.h"
#include "net/sasl/login_store.h"
#include "schemas/runtime/arena.h"

namespace hayward::tools {

class LoginTracker {
 public:
  std::shared_ptr<const net::sasl::LoginStore> store() const { return store_; }

  // At start, call load_record() or load_batch() for all records that the controller loads, in the same order. Then
  // call loaded() with the end of the log.
  void load_record(Bytes value);
  void load_batch(Bytes batch);
  void loaded(Offset log_end);
  // Call this after each event of the controller.
  void follow(const core::Node& node, const core::Effects& effects);

 private:
  struct Change {
    Offset end;
    // Its records are applied to the store, because copying all logins for each change takes too long in a large
    // cluster. Null: the records do not show the change, so the store gets all logins from the image.
    BatchPtr batch{};
  };

  void apply_record(Bytes value, net::sasl::KnownLogins& to);
  void apply_batch(Bytes batch, net::sasl::KnownLogins& to);
  // Passes the changes up to `committed` to the store. Returns false if there are none.
  bool publish(const core::Image& image, Offset committed);

  const std::shared_ptr<net::sasl::LoginStore> store_ = std::make_shared<net::sasl::LoginStore>();
  net::sasl::KnownLogins local_;  // the logins that were found in the local files so far; empty after loaded()
  // The batches that have changed logins. The store gets each change when the batch is committed.
  std::vector<Change> changes_;
  bool has_metadata_ = false;        // the image has had a metadata.version
  bool is_confirmed_ = false;        // see LoginStore::confirm()
  bool has_published_ = false;       // the store no longer has the logins of the local files
  Offset caught_up_at_ = no_offset;  // the first NodeView::caught_up_commit
  Arena arena_;
};

}  // namespace hayward::tools
