// Fuzzes what Hayward reads from its surroundings: options of the JVM, the command line of `java`, revocation lists,
// control groups, backups, and the disks and listings of brokers. The first byte selects the reader. The rest consists
// of parts, which are separated by "\n--\n" and become variables, or files in a temporary folder.
// links: hayward_launcher hayward_recovery hayward_server
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "engine/base/text.h"
#include "log/formats/lost_data.h"
#include "net/tls/algorithm_rules.h"
#include "schemas/batch/crc32c.h"
#include "schemas/runtime/assert.h"
#include "tests/fuzz/checksums.h"
#include "tests/fuzz/folder.h"
#include "tools/commands/recovery/listing.h"
#include "tools/commands/recovery/plan.h"
#include "tools/lib/base/stop.h"
#include "tools/server/config/jmx_exporter.h"
#include "tools/server/config/security/jvm_checks.h"
#include "tools/server/config/security/jvm_security.h"
#include "tools/server/config/text.h"
#include "tools/server/launcher/java_command.h"
#include "tools/server/launcher/metrics_port.h"
#include "tools/server/run/cgroup.h"
#include "tools/server/security/key_store/lists_in_use.h"

namespace {

using namespace hayward;
namespace fs = std::filesystem;
namespace recovery = tools::recovery;
using Parts = std::array<std::string, 5>;

void put(const fs::path& path, std::string_view content) {
  if (content.empty()) return;
  if (path.has_parent_path()) fs::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << content;
}

void put_batches(const fs::path& path, std::string_view content) {
  Buffer file = to_buffer(content);
  test::correct_checksums(file);
  put(path, as_text(file));
}

// Options can name files and config providers. Without these characters, they cannot reach anything outside the folder.
void remove_characters(Parts& parts, std::string_view characters) {
  for (std::string& part : parts) std::erase_if(part, [&](char c) { return characters.contains(c); });
}

void check_algorithms(const std::string& text) {
  const auto rules = net::tls::AlgorithmRules::parse(text);
  if (rules) (void)rules->permit({.names = {"RSA", "SHA1withRSA"}, .key_bits = 1024, .usages = {"TLSClient"}});
  if (rules) (void)rules->permit(net::tls::use_of_cipher_suite("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA"));
}

// The parts: a variable of the JVM, the command line, and the files a and b, which these can name.
void read_jvm_options(Parts parts) {
  remove_characters(parts, "/$%");
  put("a", parts[2]);
  put("b", parts[3]);
  ::setenv("JDK_JAVA_OPTIONS", parts[0].c_str(), 1);
  config::JvmOptions::set_command_line(config::split_list(parts[1], ' '));
  const auto jvm = config::JvmSecurity::of_process();
  check_algorithms(jvm.tls_rules("server").disabled_algorithms);
  check_algorithms(jvm.tls_rules("client").disabled_in_certificates);
  config::SecuritySettings security;
  security.listeners.emplace_back().tls.emplace();
  std::vector<std::string> faults, notes;
  config::check_jvm_options({}, security, faults, notes);
  config::add_notes_on_metrics_ports({}, notes);
  HAYWARD_ASSERT(faults.size() >= jvm.options.faults.size(), "options that Java refuses stop the start");
  ::unsetenv("JDK_JAVA_OPTIONS");
}

// The parts: the command line, and the files a and b.
void read_java_command(Parts parts) {
  remove_characters(parts, "/$\\");
  put("a", parts[1]);
  put("b", parts[2]);
  auto command = tools::launcher::take_java_command(config::split_list(parts[0], ' '));
  if (!command) return;
  HAYWARD_ASSERT(command->needs_jvm || !command->settings.at("process.roles").contains("broker"),
                 "Java keeps each broker");
  tools::launcher::keep_metrics_port(command->settings);
}

void read_revocation_lists(const Parts& parts) {
  put("lists", parts[0]);
  auto file = key_store::read_revocation_lists("lists");
  if (!file) return;
  HAYWARD_ASSERT(!file->lists.empty(), "a file without lists is an error");
  net::tls::Identity identity;
  identity.trusted = net::tls::share(file->certificates);
  key_store::ListsInUse lists;
  lists.set_file(std::move(*file));
  for (const std::int64_t now_s : {1'800'000'000, 1'900'000'000}) {
    (void)lists.renew(identity, now_s);
    (void)lists.warnings(now_s);
  }
}

void read_cgroups(const Parts& parts) {
  put("proc/self/mountinfo", parts[0]);
  put("proc/self/cgroup", parts[1]);
  if (parts[0].contains("..") || parts[1].contains("..")) return;  // this would leave the folder
  for (const char* name : {"c/cpu.max", "c/g/cpu.cfs_quota_us"}) put(name, parts[2]);
  for (const char* name : {"c/g/memory.max", "c/g/cpu.cfs_period_us"}) put(name, parts[3]);
  const tools::CgroupLimits limits = tools::read_cgroup_limits("./");
  HAYWARD_ASSERT(limits.cores >= 1 && limits.memory_bytes >= 1, "limits are positive");
}

// The parts: a segment, leader-epoch-checkpoint, and partition.metadata.
void list_broker(const Parts& parts) {
  put("disk/meta.properties", "version=1\nnode.id=1\ncluster.id=hAywardTestsCluster000\n");
  put_batches("disk/t-0/00000000000000000000.log", parts[0]);
  put("disk/t-0/leader-epoch-checkpoint", parts[1]);
  put("disk/t-0/partition.metadata", parts[2]);
  put("listing", recovery::list_replicas({"disk"}));
  try {
    recovery::read_listing("listing");
  } catch (const tools::Stop&) {
    HAYWARD_ASSERT(false, "each listing can be read again");
  }
}

// The parts: a listing without its last line, a segment, a snapshot, the flush mark, and a segment that was set aside.
void plan_recovery(const Parts& parts, bool from_aside) {
  static const auto settings = config::read_server_config({{"process.roles", "controller"},
                                                           {"node.id", "3000"},
                                                           {"listeners", "CONTROLLER://127.0.0.1:9093"},
                                                           {"controller.listener.names", "CONTROLLER"},
                                                           {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                                                           {"log.dirs", "own"}});
  const fs::path folder = "backup/__cluster_metadata-0", aside = folder / "00000000000000000000.log.1.aside";
  put("backup/backup.properties", "version=1\ncluster.id=hAywardTestsCluster000\n");
  put_batches(folder / "00000000000000000000.log", parts[1]);
  put_batches(folder / "00000000000000000065-0000000002.checkpoint", parts[2]);
  put(folder / "flush-mark", parts[3]);
  put_batches(aside, parts[4]);
  recovery::RecoverOptions options;
  options.copies = {from_aside ? aside.string() : "backup"};
  options.without_brokers = {"all"};
  options.standalone = options.accept_torn_end = true;
  if (!parts[0].empty()) {
    put("listing", parts[0] + "end " + std::to_string(crc32c(as_bytes(parts[0]))) + "\n");
    options.listings = {"listing"};
    const auto is_slow = [](const recovery::Replica& replica) { return replica.partition > 1000; };
    if (std::ranges::any_of(recovery::read_listing("listing").replicas, is_slow)) return;
  }
  const auto ask_nobody = [](const auto&, const auto&) { return std::vector<recovery::BrokerAnswer>{}; };
  const recovery::Plan plan = recovery::make_plan(options, settings.value(), ask_nobody);
  HAYWARD_ASSERT(plan.epoch > plan.newest().epoch && plan.end > plan.newest().end, "a plan continues the copy");
  // The recovered controller must be able to replay its log.
  if (from_aside || plan.newest().segments.empty() || plan.newest().torn) return;
  std::ofstream segment(plan.newest().segments.back().path, std::ios::binary | std::ios::app);
  if (std::cmp_not_equal(fs::file_size(plan.newest().segments.back().path), plan.newest().segments.back().size)) return;
  for (const Buffer& batch : plan.batches) segment << as_text(batch) << std::flush;
  fs::remove(folder / "flush-mark");
  try {
    const recovery::Metadata recovered(recovery::read_copy("backup"));
  } catch (const tools::Stop& stop) {
    HAYWARD_ASSERT(false, stop.what());
  }
}

void read_small_texts(const std::string& text) {
  check_algorithms(text);
  if (const auto end = log::parse_lost_data(text, "f"))
    HAYWARD_ASSERT(log::parse_lost_data(log::render_lost_data(*end), "f") == *end, "lost-data");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  Parts parts;
  for (std::string& part : parts) {
    part = rest.substr(0, rest.find("\n--\n"));
    rest.remove_prefix(std::min(part.size() + 4, rest.size()));
  }
  const test::Folder folder;
  config::JvmOptions::set_command_line({});  // forget the options of the previous input
  try {
    switch (data[0]) {
      case 'o': read_jvm_options(parts); break;
      case 'j': read_java_command(parts); break;
      case 'r': read_revocation_lists(parts); break;
      case 'c': read_cgroups(parts); break;
      case 'l': list_broker(parts); break;
      case 'a':
      case 'b': plan_recovery(parts, data[0] == 'a'); break;
      default: read_small_texts(parts[0]);
    }
  } catch (const tools::Stop&) {  // the commands report these two as errors
    return 0;
  } catch (const fs::filesystem_error&) {
    return 0;
  }
  return 0;
}
