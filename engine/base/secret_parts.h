// Recognizes secrets by their form. The value of a password setting is never printed, but a secret can also stand where
// nobody expects it: in a URL, in the setting beside the right one, or at the end of a line that lost its line break.
// These functions guess. So they may decide what is shown, but never what the controller does.
// Owner: engine/base; pure functions. Runs on any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hayward {

inline constexpr std::string_view hidden_text = "[hidden]";

// Whether a setting or an option of this name is meant for a secret, such as clientSecret or user_alice.
bool is_name_of_secret(std::string_view name);

// Returns the parts of `value` that look like secrets, in their order and without overlaps: the content of a PEM text,
// long base64, a JSON web token, the credentials and the query of an address, and what follows "password=".
// If `key` is a security setting that takes a path or a name, then a value that resembles neither counts, too.
std::vector<std::string_view> secret_parts(std::string_view key, std::string_view value);

// Returns `value` with hidden_text in the place of those parts.
std::string shown_value(std::string_view key, std::string_view value);

// Returns a URL without its credentials and its query, even if it is malformed.
inline std::string shown_url(std::string_view url) { return shown_value(".url", url); }

// If the "=" of a setting is missing or mistyped, the secret becomes a part of the name. Returns `name` without it.
std::string shown_name(std::string_view name, std::string_view value);

}  // namespace hayward
