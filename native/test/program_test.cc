/**
 * Replays programs recorded with the TypeScript engine (data/<name>.program, written by `npm run golden`) and expects
 * the same outputs, grants, orders, states, error messages and counters. test/allocator/native/golden-programs.ts
 * describes the format.
 */
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <span>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/engine.h"
#include "core/js_number.h"

namespace mete {
namespace {

/** The size of the operation buffer in JavaScript. */
constexpr size_t OPS_CAPACITY = 65536;

/** The exact text of a number, also of -0. */
std::string exact(double value) {
  return value == 0 && std::signbit(value) ? "-0" : jsNumber(value);
}

template <typename List>
std::string join(const char* name, const List& list) {
  std::ostringstream text;
  text << name;
  if (list.empty()) text << ' ';
  for (const auto value : list) text << ' ' << exact(static_cast<double>(value));
  return text.str();
}

std::string showGrants(const GrantList& list, std::span<const double> output) {
  std::ostringstream text;
  text << "grants " << list.count();
  for (const Grant& grant : list.records) {
    const int tasksAt = grant.offset + 1 + static_cast<int>(output[grant.offset]);
    const int end = tasksAt + 1 + static_cast<int>(output[tasksAt]);
    text << '\n' << grant.client << ' ' << grant.agent;
    for (int at = grant.offset; at < end; at++) {
      if (at != tasksAt) text << ' ' << exact(output[at]);
    }
  }
  return text.str();
}

class Replay {
 public:
  /** Executes a line and returns its output. */
  std::string step(const std::string& line) {
    std::istringstream words(line);
    std::string kind;
    words >> kind;
    std::vector<double> numbers;
    for (std::string word; words >> word;) numbers.push_back(std::strtod(word.c_str(), nullptr));
    try {
      return run(kind, numbers);
    } catch (const EngineError& error) {
      return std::string("RangeError: ") + error.what();
    }
  }

 private:
  std::string run(const std::string& kind, const std::vector<double>& n) {
    if (kind == "engine") {
      const EngineOptions options = checkOptions(n[0], n[1], n[2] == 1, n[3] == 1, n[4] == 1, n[5] == 1);
      engine_ = std::make_unique<Engine>(options);
      return "";
    }
    if (kind == "apply") {
      engine_->apply(n.data(), OPS_CAPACITY, static_cast<double>(n.size()));
      return engine_->output().empty() ? "ok" : join("ok", engine_->output());
    }
    if (kind == "cycle") {
      const GrantList& grants = engine_->cycle(n[0], n[1] == 1);
      return showGrants(grants, engine_->output());
    }
    if (kind == "sort") return join("sorted", engine_->sort(n[0]));
    if (kind == "shuffle") return join("shuffled", engine_->shuffle(n[0], n[1]));
    if (kind == "quota") return join("left", engine_->readQuota(n[0]));
    if (kind == "read") return join("state", engine_->readNode(n[0]));
    if (kind == "counters") {
      const EngineCounters work = engine_->counters();
      std::ostringstream text;
      text << work.cycles << ' ' << work.visits << ' ' << work.clientChecks << ' ' << work.grants << ' ' << work.sorts;
      return text.str();
    }
    return "there is no such step: " + kind;
  }

  std::unique_ptr<Engine> engine_;
};

void replay(const std::filesystem::path& path) {
  std::ifstream file(path);
  Replay player;
  std::istringstream shown;
  std::string previous;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("= ")) {
      std::string actual;
      std::getline(shown, actual);
      ASSERT_EQ(actual, line.substr(2)) << path.filename() << " after: " << previous;
    } else if (!line.starts_with("#")) {
      shown = std::istringstream(player.step(line));
      previous = line;
    }
  }
}

TEST(Program, MatchesTheTypeScriptEngine) {
  int count = 0;
  for (const auto& entry : std::filesystem::directory_iterator(METE_TEST_DATA)) {
    if (entry.path().extension() != ".program") continue;
    replay(entry.path());
    count++;
  }
  EXPECT_GE(count, 10);
}

}  // namespace
}  // namespace mete
