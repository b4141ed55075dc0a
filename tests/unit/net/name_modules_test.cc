// Reading the sources of host names from nsswitch.conf.
#include "net/system/name_modules.h"

#include <gtest/gtest.h>

namespace hayward::net {
namespace {

using Sources = std::vector<std::string>;

TEST(NameModules, TheSourcesOfHostsAreReadAsSystemsWriteThem) {
  EXPECT_EQ(sources_of_host_names("passwd: files systemd\nhosts:          files myhostname dns\nnetworks: files\n"),
            (Sources{"files", "myhostname", "dns"}));
  EXPECT_EQ(sources_of_host_names("hosts:\tfiles mdns4_minimal [NOTFOUND=return] resolve[ !UNAVAIL=return ]dns"),
            (Sources{"files", "mdns4_minimal", "resolve", "dns"}));
  EXPECT_EQ(sources_of_host_names("#hosts: db nis\r\n hosts : files sss # wins\r\n"), (Sources{"files", "sss"}));
  EXPECT_EQ(sources_of_host_names("hosts: nis\nhosts: files [unfinished"), Sources{"files"});
  EXPECT_EQ(sources_of_host_names(""), Sources{});
}

}  // namespace
}  // namespace hayward::net
