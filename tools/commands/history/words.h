// Describes changes for people. Every result is one printable line, and text from users is quoted unless it is one
// plain word, so that it cannot pass for a part of the sentence.
#pragma once

#include "tools/commands/history/change.h"

namespace hayward::tools::history {

std::string as_word(std::string_view text);

// For example "topic orders", "all brokers" or "user alice, default client-id".
std::string resource_text(const core::ConfigResource& resource);
std::string entity_text(const core::QuotaEntity& entity);
std::string_view mechanism_name(const core::ScramKey& key);
std::string_view aspect_name(BrokerItem::Aspect aspect);
// For example "ACL that allows User:alice from * to READ TOPIC orders".
std::string acl_text(const core::Acl& acl);

// For example "topic orders, retention.ms", "-1", and "topic orders, retention.ms: -1 -> 1000".
std::string item_text(const Item& item);
std::string value_text(const Item& item, const Value& value);
std::string change_text(const Change& change);

}  // namespace hayward::tools::history
