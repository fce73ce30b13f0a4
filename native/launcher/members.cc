/** Finds, signals and kills members. */
#include "launcher/members.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <string>

#include "launcher/processes.h"

namespace mete::launcher {

namespace {

/** The limit of scans for new members before the known ones are killed. */
constexpr int MAX_ROUNDS = 100;

template <typename Take>
void eachVariable(const std::string& environment, Take take) {
  std::string_view rest = environment;
  while (!rest.empty()) {
    const size_t end = std::min(rest.find('\0'), rest.size());
    take(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
}

/** A process and its descendants, parents first, without those in `seen`. Adds them to `seen`. */
std::vector<pid_t> unseenTree(pid_t root, std::unordered_set<pid_t>& seen) {
  std::vector<pid_t> tree;
  std::vector<pid_t> found{root};
  for (size_t at = 0; at < found.size(); at++) {
    if (!seen.insert(found[at]).second) continue;

    tree.push_back(found[at]);
    appendChildren(found[at], found);
  }
  return tree;
}

}  // namespace

Members::Members() {
  std::vector<pid_t> children;
  hasChildLists_ = appendChildren(getpid(), children);
}

void Members::add(const Command& command) {
  if (!command.hasEnded && !command.isAdopted) own_.insert(command.pid);
  if (!command.mark.empty()) byMark_[command.mark] = &command;
  bySession_[command.pid] = {&command, command.startTicks};
}

void Members::remove(const Command& command) {
  noteEnd(command);
  const auto found = byMark_.find(command.mark);
  if (found != byMark_.end() && found->second == &command) byMark_.erase(found);
  std::erase_if(bySession_, [&](const auto& entry) { return entry.second.owner == &command; });
  refresh();
}

bool Members::hasAny(const Command& command) {
  if (!command.hasEnded) return true;
  const Orphans& orphans = orphansOf(&command);
  return !orphans.isConclusive || orphans.byOwner.contains(&command);
}

void Members::signal(const Command& command, int number) {
  const std::vector<pid_t> ordered = of(command);
  const std::unordered_set<pid_t> members(ordered.begin(), ordered.end());
  std::unordered_set<pid_t> signalledGroups;

  for (const pid_t pid : ordered) {
    // A group whose leader is no member may have the processes of others.
    const pid_t group = getpgid(pid);
    if (!members.contains(group)) {
      ::kill(pid, number);
    } else if (signalledGroups.insert(group).second) {
      killpg(group, number);
    }
  }
}

void Members::kill(const Command& command) {
  std::unordered_set<pid_t> stopped;
  for (int round = 0; round < MAX_ROUNDS; round++) {
    const std::vector<pid_t> members = of(command);
    const size_t before = stopped.size();
    for (const pid_t pid : members) {
      if (stopped.insert(pid).second) ::kill(pid, SIGSTOP);
    }
    if (stopped.size() == before || members.size() == 1) break;
    refresh();
  }
  for (const pid_t pid : stopped) ::kill(pid, SIGKILL);
}

void Members::killUnowned() {
  const auto [first, last] = orphansOf(nullptr).byOwner.equal_range(nullptr);
  for (auto orphan = first; orphan != last; orphan++) ::kill(orphan->second, SIGKILL);
}

std::vector<pid_t> Members::of(const Command& command) {
  std::vector<pid_t> roots;
  const auto [first, last] = orphansOf(&command).byOwner.equal_range(&command);
  for (auto orphan = first; orphan != last; orphan++) roots.push_back(orphan->second);
  if (!command.hasEnded) roots.push_back(command.pid);

  // A scan of all processes may list a child before its parent, so the tree of a later root goes to the front.
  std::vector<pid_t> reversed;
  std::unordered_set<pid_t> seen;
  for (const pid_t root : roots) {
    const std::vector<pid_t> tree = unseenTree(root, seen);
    reversed.insert(reversed.end(), tree.rbegin(), tree.rend());
  }
  return {reversed.rbegin(), reversed.rend()};
}

const Members::Orphans& Members::orphansOf(const Command* command) {
  const bool isAdopted = command != nullptr && command->isAdopted;
  Orphans& orphans = isAdopted || !hasChildLists_ ? all_ : children_;
  if (orphans.isFresh) return orphans;
  std::vector<pid_t> candidates;
  if (&orphans == &all_)
    candidates = allProcesses();
  else
    appendChildren(getpid(), candidates);
  list(orphans, candidates);
  return orphans;
}

void Members::list(Orphans& orphans, const std::vector<pid_t>& candidates) {
  orphans.isFresh = orphans.isConclusive = true;
  orphans.byOwner.clear();
  for (const pid_t pid : candidates) {
    if (pid == 1 || pid == getpid() || own_.contains(pid)) continue;
    const std::string environment = environmentOf(pid);
    const auto process = readProcess(pid);
    const bool isChild = process && process->parent == getpid();
    if (process && process->isAlive()) {
      const Command* owner = ownerOf(pid, *process, environment);
      if (owner != nullptr || isChild) orphans.byOwner.emplace(owner, pid);
    } else if (isChild) {
      orphans.isConclusive = false;
    }
  }
}

const Command* Members::ownerOf(pid_t pid, const Process& process, const std::string& environment) {
  const Command* owner = nullptr;
  eachVariable(environment, [&](std::string_view variable) {
    const auto found = byMark_.find(variable);
    if (found != byMark_.end()) owner = found->second;
  });
  const auto found = bySession_.find(process.session);
  if (owner == nullptr && found == bySession_.end()) return nullptr;
  const auto leader = readProcess(process.session);
  const bool isSame = found != bySession_.end() && (!leader || leader->startTicks == found->second.leaderTicks);
  if (owner == nullptr) return isSame ? found->second.owner : nullptr;
  // The session of another leader belongs to a user if the leader has no mark; otherwise the leader adds it itself.
  const bool isOwn = !leader || process.session == pid;
  if (!isSame && isOwn) bySession_[process.session] = {owner, leader ? leader->startTicks : 0};
  return owner;
}

}  // namespace mete::launcher
