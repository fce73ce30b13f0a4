/** Moves files between the sandbox of a range and the directories of its indices. */
#include "launcher/loan.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>

#include "launcher/outputs.h"

namespace mete::launcher {

namespace {

/** In the sandbox: its files were unchanged when this was written. It names the directory that has kept some. */
constexpr char RETURN_MARK[] = ".mete-returned";
/** In the directory of an index: it no longer has the files. */
constexpr char REMOVAL_MARK[] = ".mete-removed";

/** Every change sets the ctime of an inode, which a command cannot set back. */
void appendInode(const struct stat& found, bool withCtime, std::string& state) {
  const timespec changed = withCtime ? found.st_ctim : timespec{};
  const int64_t numbers[] = {static_cast<int64_t>(found.st_ino),
                             found.st_mode,
                             found.st_size,
                             found.st_mtim.tv_sec,
                             found.st_mtim.tv_nsec,
                             changed.tv_sec,
                             changed.tv_nsec};
  state.append(reinterpret_cast<const char*>(numbers), sizeof numbers);
}

bool appendTree(int parent, const char* name, bool withCtime, std::string& state) {
  struct stat found {};
  if (fstatat(parent, name, &found, AT_SYMLINK_NOFOLLOW) != 0) return false;
  appendInode(found, withCtime, state);
  if (!S_ISDIR(found.st_mode)) return true;

  const int directory = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (directory < 0) return false;
  DIR* const entries = fdopendir(directory);
  if (entries == nullptr) {
    close(directory);
    return false;
  }

  bool isRead = true;
  while (const dirent* entry = isRead ? readdir(entries) : nullptr) {
    const std::string inner = entry->d_name;
    if (inner != "." && inner != "..") isRead = appendTree(directory, entry->d_name, true, state);
  }
  closedir(entries);
  return isRead;
}

/** Empty if it cannot be read. */
std::string stateOfTree(const std::string& path) {
  std::string state;
  return appendTree(AT_FDCWD, path.c_str(), false, state) ? state : "";
}

/** Empty if it cannot be read, or if the file system has only whole seconds, and so hides quick changes. */
std::string stateOfInode(const std::string& path) {
  struct stat found {};
  std::string state;
  if (lstat(path.c_str(), &found) == 0 && found.st_ctim.tv_nsec != 0) appendInode(found, true, state);
  return state;
}

/** Without a mark the agent only keeps the files longer, so failures are ignored. */
void writeMark(const std::string& path, const std::string& text) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
  if (file < 0) return;
  writeAll(file, text.data(), text.size());
  close(file);
}

}  // namespace

Loan::Loan(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (name != FETCHED_LIST) entries_.push_back({name, stateOfTree(name), ""});
  }
}

bool Loan::lendTo(const std::string& directory) {
  borrower_ = directory;

  const auto lend = [&](Entry& entry) {
    if (entry.state.empty() || rename(entry.name.c_str(), lentPath(entry).c_str()) != 0) return false;
    entry.lentState = stateOfInode(lentPath(entry));
    return !entry.lentState.empty();
  };
  if (std::all_of(entries_.begin(), entries_.end(), lend)) return true;

  for (const Entry& entry : entries_) rename(lentPath(entry).c_str(), entry.name.c_str());
  return false;
}

bool Loan::takeBack() {
  size_t returned = 0;
  for (const Entry& entry : entries_) {
    const std::string path = lentPath(entry);
    const bool isUnchanged = stateOfInode(path) == entry.lentState && stateOfTree(path) == entry.state;
    if (isUnchanged && rename(path.c_str(), entry.name.c_str()) == 0) returned++;
  }

  const bool isWhole = returned == entries_.size();
  if (returned > 0) writeMark(borrower_ + '/' + REMOVAL_MARK, "");
  writeMark(RETURN_MARK, isWhole ? "" : borrower_);
  return isWhole;
}

}  // namespace mete::launcher
