/** The walk over the sorters to the first client that can take a step. */
#include "core/first_client.h"

#include <span>

#include "core/mix32.h"
#include "core/visit.h"

namespace mete {

int FirstClient::find(uint32_t salt) {
  salt_ = salt;
  return options_.randomRoles ? drawBelow(0, Tree::OF_ROLES, 0) : firstBelow(0, Tree::OF_ROLES);
}

int FirstClient::firstBelow(int parent, Tree tree) {
  ReadyClients& ready = tables_.ready;
  const std::span<const int32_t> children = tables_.forest.children(parent);

  // Resume after the children that the last search skipped. A step moves only one child, so if the last skipped child
  // is still in its position, the children before it are too.
  const auto skipped = skipped_.find(parent);
  const bool isKept = skipped != skipped_.end() && children[skipped->second.count - 1] == skipped->second.last;
  const size_t from = isKept ? skipped->second.count : 0;

  for (size_t i = ready.next(parent, children, from); i < children.size(); i = ready.next(parent, children, i + 1)) {
    const int client = firstAt(children[i], tree);
    if (client == NO_CLIENT) continue;

    if (i > from) skipped_[parent] = {i, children[i - 1]};
    return client;
  }
  return NO_CLIENT;
}

int FirstClient::drawBelow(int root, Tree tree, uint32_t treeSalt) {
  Shuffle& shuffle = shuffles_.start(tables_.forest, root, drawSalt(salt_, 0, treeSalt));
  for (int node = shuffle.next(); node >= 0; node = shuffle.next()) {
    const int client = tables_.ready.maySkip(node) ? NO_CLIENT : firstAt(node, tree);
    if (client != NO_CLIENT) return client;
  }
  return NO_CLIENT;
}

int FirstClient::firstAt(int node, Tree tree) {
  const RoleTable& roles = tables_.roles;
  if (tree == Tree::OF_FRAMEWORKS) {
    const int client = roles.clientAt(node);
    return client >= 0 && canStep_(client) ? client : NO_CLIENT;
  }
  if (tables_.forest.state(node) == NodeState::INTERNAL) return firstBelow(node, tree);

  const int role = roles.roleAt(node);
  const int root = role < 0 ? -1 : roles.roles[role].frameworkRoot;
  if (!tables_.forest.isRoot(root)) return NO_CLIENT;
  if (options_.randomFrameworks) return drawBelow(root, Tree::OF_FRAMEWORKS, roles.roles[role].treeSalt);
  return firstBelow(root, Tree::OF_FRAMEWORKS);
}

}  // namespace mete
