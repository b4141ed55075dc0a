// AddressChoice: decides which address of a host name the next connection uses.
//
// A name may stand for all controllers, including this one, and may still list an address that belongs to another
// process now. Name servers also change the order with each answer, so a position in the list means nothing. Therefore
// the addresses wait in a queue: the first one is used until it is given up, and then goes to the end.
// Runs on shard 0.
#pragma once

#include <vector>

#include "net/system/resolver.h"

namespace hayward::net {

class AddressChoice {
 public:
  // Chooses one of `addresses`, which must not be empty. The other functions are about the chosen address.
  ResolvedAddress choose(const Addresses& addresses);
  void connected();
  void give_up();
  // Gives up the address, because no connection was possible. Returns whether this proves that the peer is down: the
  // address that was in use has refused the connection, or all addresses have.
  bool not_connected(bool refused);
  // Whether another address has never been given up.
  bool has_untried() const;

 private:
  struct Entry {
    ResolvedAddress address;
    bool in_use = false;  // it has accepted a connection, and was not given up since
    bool was_given_up = false;
    bool refuses = false;
  };

  std::vector<Entry> queue_;
};

}  // namespace hayward::net
