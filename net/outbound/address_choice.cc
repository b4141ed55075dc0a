#include "net/outbound/address_choice.h"

#include <algorithm>
#include <cstring>

namespace hayward::net {
namespace {

auto is_address(const ResolvedAddress& wanted) {
  return [&wanted](const ResolvedAddress& other) {
    return wanted.length == other.length && std::memcmp(&wanted.storage, &other.storage, wanted.length) == 0;
  };
}

}  // namespace

ResolvedAddress AddressChoice::choose(const Addresses& addresses) {
  std::erase_if(queue_, [&](const Entry& entry) { return std::ranges::none_of(addresses, is_address(entry.address)); });
  for (const ResolvedAddress& address : addresses) {
    if (std::ranges::any_of(queue_, is_address(address), &Entry::address)) continue;
    const auto has_failed = [](const Entry& entry) { return entry.was_given_up && !entry.in_use; };
    queue_.insert(std::ranges::find_if(queue_, has_failed), Entry{.address = address});
  }
  return queue_.front().address;
}

void AddressChoice::connected() {
  for (Entry& entry : queue_) entry.refuses = false;
  queue_.front().in_use = true;
}

void AddressChoice::give_up() {
  queue_.front().in_use = false;
  queue_.front().was_given_up = true;
  std::ranges::rotate(queue_, queue_.begin() + 1);
}

bool AddressChoice::not_connected(bool refused) {
  queue_.front().refuses = refused;
  const bool is_down = refused && (queue_.front().in_use || std::ranges::all_of(queue_, &Entry::refuses));
  give_up();
  return is_down;
}

bool AddressChoice::has_untried() const {
  return !std::ranges::all_of(queue_.begin() + 1, queue_.end(), &Entry::was_given_up);
}

}  // namespace hayward::net
