// Tests how parleyd reads its TOML settings file, and the error messages for mistakes in that file.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "parleyd/config_file.h"
#include "parleyd/options.h"

namespace parley::parleyd {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class ConfigFile : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(path_); }

  std::string write(const std::string& text) const {
    std::ofstream(path_, std::ios::binary) << text;
    return path_;
  }
  std::string read_error(const std::string& text) const {
    const auto settings = read_config_file(write(text));
    EXPECT_FALSE(settings);
    return settings ? std::string() : settings.error();
  }

  const std::string path_ =
      std::filesystem::temp_directory_path() / ("parleyd-config-" + std::to_string(::getpid()) + ".toml");
};

TEST_F(ConfigFile, KeysHaveTheNamesOfTheFlags) {
  const auto path = write(R"(
id = 2
data = "/var/lib/parley"
client = "192.0.2.2:7700"
peer = "192.0.2.2:7701"
http = "192.0.2.2:8080"
cluster = "1=192.0.2.1:7701,2=192.0.2.2:7701,3=192.0.2.3:7701"
advertise-client = "198.51.100.2:7700"
insecure = true
)");
  const auto options = parse_options({"--config", path});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->id, base::NodeId(2));
  EXPECT_EQ(options->data_folder, "/var/lib/parley");
  EXPECT_EQ(options->client.host, "192.0.2.2");
  EXPECT_EQ(options->advertise_client.host, "198.51.100.2");
  EXPECT_EQ(options->cluster.size(), 3U);
  EXPECT_TRUE(options->insecure);
}

TEST_F(ConfigFile, SetsJoinAndPriority) {
  const auto path = write("id = 4\npeer = \"127.0.0.1:7731\"\njoin = \"127.0.0.1:7701\"\npriority = 10\n");
  const auto options = parse_options({"--config", path});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->join, (std::vector<base::Address>{{"127.0.0.1", 7701}}));
  EXPECT_EQ(options->priority, 10U);
}

TEST_F(ConfigFile, CommandLineOverridesTheFile) {
  const auto path = write("id = 2\ndata = \"/from/file\"\n");
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--config=" + path, "--id", "3"}, {"--id", "3", "--config", path}}) {
    const auto options = parse_options(arguments);
    ASSERT_TRUE(options) << options.error().text;
    EXPECT_EQ(options->id, base::NodeId(3));
    EXPECT_EQ(options->data_folder, "/from/file");
  }
}

TEST_F(ConfigFile, RejectsUnknownKeyAndSuggestsASimilarOne) {
  EXPECT_THAT(read_error("id = 1\ndta = \"x\"\n"),
              AllOf(HasSubstr("line 2"), HasSubstr("\"dta\""), HasSubstr("did you mean \"data\"")));
  EXPECT_THAT(read_error("clients = \"127.0.0.1:1\"\n"), HasSubstr("mean \"client\""));
  EXPECT_THAT(read_error("advertise_peer = \"127.0.0.1:1\"\n"), HasSubstr("mean \"advertise-peer\""));
  EXPECT_THAT(read_error("port = 7700\n"),
              AllOf(Not(HasSubstr("did you mean")), HasSubstr("client, cluster")));
  EXPECT_THAT(read_error("ID = 1\n"), HasSubstr("mean \"id\""));
  EXPECT_THAT(read_error("[table]\nid = 1\n"), HasSubstr("\"table\" is a section"));
}

TEST_F(ConfigFile, RejectsValuesOfTheWrongType) {
  EXPECT_THAT(read_error("id = \"one\"\n"), AllOf(HasSubstr("\"id\""), HasSubstr("a number")));
  EXPECT_THAT(read_error("data = 7\n"), AllOf(HasSubstr("\"data\""), HasSubstr("a string in quotes")));
  EXPECT_THAT(read_error("insecure = 1\n"), HasSubstr("true or false"));
  EXPECT_THAT(read_error("cluster = \"\"\n"), AllOf(HasSubstr("line 1"), HasSubstr("\"cluster\" is empty")));
}

TEST_F(ConfigFile, ResetIsAllowedOnlyOnTheCommandLine) {
  EXPECT_THAT(read_error("reset = true\n"), HasSubstr("command line"));
}

// These mistakes are typical of users who do not know TOML, or who paste text from a web page.
TEST_F(ConfigFile, SyntaxErrorReportsTheLineAndHowToFixIt) {
  const std::pair<const char*, const char*> cases[] = {
      {"data = /var/lib/parley", "\"data\" must be a string in quotes"},
      {"client = 127.0.0.1:7700", "\"client\" must be a string in quotes"},
      {"http = 8080", R"("http" must be a string in quotes, such as "127.0.0.1:8080")"},
      {"client = “127.0.0.1:7700”", "use plain quotes"},
      {"client: \"127.0.0.1:7700\"", "KEY = VALUE"},
      {"client 127.0.0.1:7700", "KEY = VALUE"},
      {R"(data = "C:\parley")", "as \\\\"},
      {"client = \"127.0.0.1:7700", "the closing quote is missing"},
      {"peer = \"127.0.0.1:2\"", "\"peer\" is set more than once"},
      {"insecure = yes", "\"insecure\" must be true or false"},
      {"id = 010", "\"id\" must be a number"},
      {"id = 0x10", "\"id\" must be a number"},
  };
  for (const auto& [line, advice] : cases) {
    EXPECT_THAT(read_error(std::string("peer = \"127.0.0.1:1\"\n") + line + "\n"),
                AllOf(HasSubstr(path_), HasSubstr("line 2: "), HasSubstr(advice)))
        << line;
  }
}

TEST_F(ConfigFile, InvalidValueIsReportedWithItsLineAndKey) {
  const std::pair<const char*, const char*> cases[] = {
      {"client = \"127.0.0.1\"", "line 2: client: \"127.0.0.1\""},
      {"cluster = \"1=127.0.0.1:7701,1=127.0.0.1:7711\"", "line 2: cluster: node 1 is listed twice"},
      {"cluster = \"7=127.0.0.1:7701\"", "line 2: cluster: the list contains node 7"},
      {"peer = \"127.0.0.1:7700\"", "line 2: peer: 127.0.0.1:7700 is also used by --client"},
      {"http = \"8080\"", "line 2: http: "},
      {"advertise-peer = \"tcp://x:1\"", "line 2: advertise-peer: "},
      {"join = \"127.0.0.1:7711\"", "line 2: join: "},
      {"priority = 1001", "line 2: priority: "},
      {"id = 0", "line 2: id: "}};
  for (const auto& [line, expected] : cases) {
    const auto options = parse_options({"--config", write(std::string("# a node\n") + line + "\n")});
    ASSERT_FALSE(options) << line;
    EXPECT_THAT(options.error().text,
                AllOf(HasSubstr(path_), HasSubstr(expected), Not(HasSubstr("--cluster"))));
  }
}

TEST_F(ConfigFile, AcceptsBomAndAnyLineEndingButOnlyUtf8) {
  for (const char* text : {"\xef\xbb\xbfid = 2\r\ndata = \"x\"\r\n", "id = 2\rdata = \"x\"\r",
                           "id = 2\r\n\r\ndata = \"x\"", "\n\n  id = 2  \n\tdata = \"x\"\n"}) {
    const auto settings = read_config_file(write(text));
    ASSERT_TRUE(settings) << settings.error();
    EXPECT_EQ(settings->at("id").text, "2");
    EXPECT_EQ(settings->at("data").text, "x");
  }
  const std::string utf16 = std::string("\xff\xfei\0d\0=\0", 8) + std::string("2\0", 2);
  EXPECT_THAT(read_error(utf16), AllOf(HasSubstr("UTF-16"), HasSubstr("save it as UTF-8")));
  EXPECT_THAT(read_error(utf16.substr(2)), HasSubstr("save it as UTF-8"))
      << "UTF-16 without a byte order mark";
  EXPECT_THAT(read_error("data = \"K\xfc"
                         "che\"\n"),
              HasSubstr("not UTF-8; save it as UTF-8"));
}

// A file that is empty because copying it failed must not bootstrap a single-node cluster.
TEST_F(ConfigFile, RejectsFileWithoutSettings) {
  for (const char* text : {"", "\n\n", " \t\r\n", "# id = 2\n", "\xef\xbb\xbf"}) {
    EXPECT_THAT(read_error(text), HasSubstr("contains no settings")) << text;
  }
}

TEST_F(ConfigFile, PathMustBeARegularFile) {
  const auto error_of = [](const char* path) {
    const auto settings = read_config_file(path);
    return settings ? std::string() : settings.error();
  };
  EXPECT_THAT(error_of("/does/not/exist.toml"), HasSubstr("no such file: /does/not/exist.toml"));
  EXPECT_THAT(error_of("/tmp"), HasSubstr("/tmp is a folder"));
  EXPECT_THAT(error_of("/dev/zero"), HasSubstr("is not a regular file"));
  EXPECT_FALSE(read_config_file(""));
}

}  // namespace
}  // namespace parley::parleyd
