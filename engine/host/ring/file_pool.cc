// See file_pool.h.
#include "engine/host/ring/file_pool.h"

#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "engine/host/ring/file_threads.h"

namespace hayward::ring {
namespace {

constexpr std::chrono::seconds longest_wait_for_files{5};

}  // namespace

// The pool and its threads own this object together, because a thread that waits for a failed disk can live longer than
// the pool.
struct FilePool::Shared {
  std::mutex mutex;
  std::condition_variable work;   // `waiting` or `stopped` has changed
  std::condition_variable ended;  // a thread has ended
  std::deque<std::pair<Operation*, Call>> waiting;
  std::vector<Result> results;
  std::function<void()> on_result;
  int threads = 0;
  int idle = 0;
  bool stopped = false;

  void run() {
    std::unique_lock lock(mutex);
    for (;;) {
      ++idle;
      work.wait(lock, [&] { return stopped || !waiting.empty(); });
      --idle;
      if (stopped) break;
      const auto [operation, call] = std::move(waiting.front());
      waiting.pop_front();
      lock.unlock();
      const std::int32_t result = call();
      lock.lock();
      if (stopped) break;
      results.push_back({operation, result});
      on_result();
    }
    --threads;
    ended.notify_all();
  }
};

// Returns false if the system allows no more threads. (std::thread would throw, and this library has no exceptions.)
bool FilePool::start_thread(const std::shared_ptr<Shared>& shared) {
  const auto run = [](void* argument) -> void* {
    const std::unique_ptr<std::shared_ptr<Shared>> owned(static_cast<std::shared_ptr<Shared>*>(argument));
    pthread_setname_np(pthread_self(), "files");
    (*owned)->run();
    return nullptr;
  };
  auto argument = std::make_unique<std::shared_ptr<Shared>>(shared);
  pthread_t thread{};
  if (pthread_create(&thread, nullptr, run, argument.get()) != 0) return false;
  argument.release();
  pthread_detach(thread);
  return true;
}

FilePool::FilePool(std::function<void()> on_result) : shared_(std::make_shared<Shared>()) {
  shared_->on_result = std::move(on_result);
}

FilePool::~FilePool() {
  std::unique_lock lock(shared_->mutex);
  shared_->stopped = true;
  shared_->work.notify_all();
  shared_->ended.wait_for(lock, longest_wait_for_files, [&] { return shared_->threads == 0; });
}

void FilePool::run(Operation& operation, Call call) {
  std::unique_lock lock(shared_->mutex);
  const bool all_busy = shared_->waiting.size() >= static_cast<std::size_t>(shared_->idle);
  if (all_busy && shared_->threads < max_file_threads && start_thread(shared_)) ++shared_->threads;
  if (shared_->threads == 0) {  // the system allows no more threads: make the call here
    lock.unlock();
    const std::int32_t result = call();
    lock.lock();
    shared_->results.push_back({&operation, result});
    return shared_->on_result();
  }
  shared_->waiting.emplace_back(&operation, std::move(call));
  shared_->work.notify_one();
}

std::vector<FilePool::Result> FilePool::take() {
  const std::lock_guard lock(shared_->mutex);
  return std::exchange(shared_->results, {});
}

}  // namespace hayward::ring
