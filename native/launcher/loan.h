/**
 * Lends the files of a range's sandbox to one index after the other. Moving and examining thousands of files is far
 * cheaper than copying them. Twin of src/containers/sandbox/content-copies.ts, which reuses or removes them afterwards.
 */
#pragma once

#include <string>
#include <vector>

namespace mete::launcher {

/** The agent writes this file into a sandbox whose files are large. */
constexpr const char* FETCHED_LIST = ".mete-fetched";

class Loan {
 public:
  /** `names`: entries of the working directory. */
  explicit Loan(const std::vector<std::string>& names);

  /** Moves all entries into a directory. After a failure they are where they were. */
  bool lendTo(const std::string& directory);

  /** Moves those entries back in which no inode has changed. Returns whether these are all. */
  bool takeBack();

 private:
  struct Entry {
    std::string name;
    /** Of all its inodes, without its own ctime, which a move changes. Empty if it is unknown. */
    std::string state;
    /** Of its own inode, after the last move. */
    std::string lentState;
  };

  std::string lentPath(const Entry& entry) const { return borrower_ + '/' + entry.name; }

  std::vector<Entry> entries_;
  std::string borrower_;
};

}  // namespace mete::launcher
