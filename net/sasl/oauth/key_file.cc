#include "net/sasl/oauth/key_file.h"

#include "engine/base/secret_parts.h"
#include "net/system/http_client/http_client.h"

namespace hayward::net::sasl {

std::expected<std::shared_ptr<const JsonWebKeys>, std::string> KeyFile::keys() {
  const std::string where = "the keys at " + shown_url(url_);
  HttpRequest reading;
  reading.url = url_;
  auto file = send_http_request(reading);
  if (!file) return std::unexpected(where + " cannot be read: " + file.error().text);
  const std::lock_guard lock(mutex_);
  if (keys_ != nullptr && file->body == content_) return keys_;
  auto parsed = JsonWebKeys::parse(file->body, JsonWebKeys::Secrets::allowed);
  if (!parsed) return std::unexpected(where + " cannot be read: " + parsed.error());
  const std::string prefix = where + ": ";
  for (const std::string& line : parsed->ignored()) warn_(prefix + line);
  content_ = std::move(file->body);
  keys_ = std::make_shared<const JsonWebKeys>(std::move(*parsed));
  return keys_;
}

}  // namespace hayward::net::sasl
