#include "net/sasl/oauth/key_source.h"

#include <algorithm>
#include <utility>

#include "engine/base/secret_parts.h"
#include "net/system/http_client/http_client.h"
#include "net/wire/limits.h"

namespace hayward::net::sasl {
namespace {

// Kafka has the same limits. Without them, clients could cause many requests and use much memory with invented key ids.
constexpr std::chrono::minutes pause_per_id(1);
// Kafka's library for tokens tries this often, and waits this long, whatever the settings say.
constexpr int least_attempts = 4;
constexpr std::chrono::seconds keys_timeout(20);
constexpr std::chrono::milliseconds least_pause(100);

}  // namespace

std::expected<std::unique_ptr<KeySource>, std::string> KeySource::start(KeySourceSettings settings) {
  std::unique_ptr<KeySource> source(new KeySource(std::move(settings)));
  const auto deadline = Clock::now() + source->settings_.retry_backoff_max;
  auto pause = std::max(source->settings_.retry_backoff, least_pause);
  auto keys = source->read();
  for (int attempts = 1; !keys; ++attempts, pause *= 2) {
    if (!keys.error().is_temporary || (attempts >= least_attempts && Clock::now() + pause > deadline))
      return std::unexpected(keys.error().text);
    if (attempts == 1) source->settings_.warn(keys.error().text + "; trying again");
    std::this_thread::sleep_for(pause);
    keys = source->read();
  }
  source->keys_ = std::make_shared<const JsonWebKeys>(std::move(*keys));
  source->thread_ = std::thread([raw = source.get()] { raw->run(); });
  return source;
}

KeySource::~KeySource() {
  {
    const std::lock_guard lock(mutex_);
    ended_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

std::shared_ptr<const JsonWebKeys> KeySource::keys() const {
  const std::lock_guard lock(mutex_);
  return keys_;
}

void KeySource::report_unknown_key(const std::string& id) {
  if (id.size() > max_id_length) return;
  const auto now = Clock::now();
  const std::lock_guard lock(mutex_);
  std::erase_if(unknown_, [now](const auto& entry) { return now - entry.second >= pause_per_id; });
  if (unknown_.size() >= max_unknown_ids || !unknown_.try_emplace(id, now).second) return;
  refresh_soon_ = true;
  changed_.notify_all();
}

std::expected<JsonWebKeys, HttpError> KeySource::read() {
  const auto refuse = [this](const std::string& reason, bool is_temporary) {
    return std::unexpected(
        HttpError{"the keys at " + shown_url(settings_.url) + " cannot be read: " + reason, is_temporary});
  };
  HttpRequest request;
  request.url = settings_.url;
  request.access = settings_.access();
  request.follow_redirects = true;
  request.headers = {"Cache-Control: no-cache"};  // a cache could keep a key that the provider has withdrawn
  request.connect_timeout = request.timeout = keys_timeout;
  request.cancelled = &ended_;
  const auto response = send_http_request(request);
  if (!response) return refuse(response.error().text, response.error().is_temporary);
  if (response->status != 0 && response->status != 200)
    return refuse("the server has answered with status " + std::to_string(response->status), response->status != 404);
  auto keys = JsonWebKeys::parse(response->body);
  if (!keys) return refuse(keys.error(), false);
  if (std::exchange(ignored_, keys->ignored()) != keys->ignored()) {
    for (const std::string& line : ignored_) settings_.warn("the keys at " + shown_url(settings_.url) + ": " + line);
  }
  return std::move(*keys);
}

void KeySource::run() {
  std::unique_lock lock(mutex_);
  while (!ended_) {
    changed_.wait_for(lock, std::max(settings_.refresh, least_pause), [this] { return ended_ || refresh_soon_; });
    if (!ended_) refresh(lock);
  }
}

// Reads the keys again. After an error, repeats this until it succeeds. Until then, the old keys stay in use, and there
// is one warning in each refresh interval.
void KeySource::refresh(std::unique_lock<std::mutex>& lock) {
  refresh_soon_ = false;
  auto warn_at = Clock::now();
  for (auto pause = settings_.retry_backoff; !ended_; pause = std::min(2 * pause, settings_.retry_backoff_max)) {
    lock.unlock();
    auto keys = read();
    if (!keys && !ended_ && Clock::now() >= warn_at) {
      settings_.warn(keys.error().text);
      warn_at = Clock::now() + settings_.refresh;
    }
    lock.lock();
    if (keys) {
      keys_ = std::make_shared<const JsonWebKeys>(std::move(*keys));
      return;
    }
    changed_.wait_for(lock, std::max(pause, std::chrono::milliseconds(1)), [this] { return ended_.load(); });
  }
}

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
