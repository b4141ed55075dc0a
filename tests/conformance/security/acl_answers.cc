// Answers questions about ACLs and addresses with Hayward's code. answers.py has the format.
//   create HOST            the error text of CreateAcls for this host, or "stored"
//   address TEXT           the address, or "none"
//   decide ADDRESS ACL...  whether User:a may describe the topic "orders". Each ACL has the seven fields of core::Acl
#include <iostream>
#include <sstream>

#include "engine/base/base64.h"
#include "engine/core/authorizer/access_rules.h"
#include "engine/core/authorizer/address_text.h"
#include "engine/core/control/security/create_acls.h"

namespace {

using namespace hayward;
using Texts = std::vector<std::string>;

std::string decide(const Texts& q) {
  core::AuthorizerConfig config;
  config.enabled = config.allow_everyone_if_no_acl_found = true;
  core::AccessRules rules(config);
  rules.set_ready(true);
  const auto code = [&](std::size_t at) { return static_cast<std::int8_t>(std::stoi(q[at])); };
  for (std::size_t i = 2; i < q.size(); i += 7)
    rules.add({code(i), q[i + 1], code(i + 2), q[i + 3], q[i + 4], code(i + 5), code(i + 6)});
  const core::Requester client = core::requester("User", "a", core::parse_address(q[1]).value().address);
  const auto decision = rules.decide(client, core::AclOperation::describe, core::ResourceType::topic, "orders");
  return decision == core::Decision::allowed ? "allowed" : "denied";
}

std::string answer(const Texts& q) {
  if (q[0] == "create") {
    const auto fault = core::check_acl_host(q[1], core::MetadataVersion{33});
    return fault ? fault->text.value_or("") : "stored";
  }
  if (q[0] != "address") return decide(q);
  const auto parsed = core::parse_address(q[1]);
  return parsed && !parsed->names_interface() ? core::to_host_text(parsed->address) : "none";
}

}  // namespace

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    Texts question;
    std::istringstream fields(line + ",");
    for (std::string field; std::getline(fields, field, ',');)
      question.emplace_back(as_text(from_base64(field).value_or(Buffer{})));
    std::cout << to_base64(as_bytes(answer(question))) << ",\n" << std::flush;
  }
}
