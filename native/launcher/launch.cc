/** Parses START requests into what execve(2) needs: nothing can be allocated after vfork(2). */
#include "launcher/launch.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <string_view>

namespace mete::launcher {

namespace {

/** The search path of execvp(3) without PATH. */
constexpr std::string_view USUAL_PATH = "/bin:/usr/bin";
constexpr std::string_view PATH_VARIABLE = "PATH=";
char SHELL[] = "/bin/sh";

/** Rejects the highest value: setresuid(2) and setresgid(2) take -1 for "no change". */
template <typename Number>
bool take(const Field& field, Number& into) {
  uint64_t value = 0;
  if (!field.number(value) || value >= std::numeric_limits<Number>::max()) return false;
  into = static_cast<Number>(value);
  return true;
}

template <typename Text>
bool take(const Field& field, std::vector<Text>& into) {
  char* const text = field.text();
  if (text == nullptr) return false;
  into.push_back(text);
  return true;
}

bool take(const Field& field, const char*& into) {
  into = field.text();
  return into != nullptr;
}

int readField(const Field& field, Launch& launch, const char*& program) {
  const auto check = [](bool valid) { return valid ? 0 : EINVAL; };
  switch (field.tag) {
    case Tag::ID:
      return check(take(field, launch.id) && field.length > 1 && field.length <= MAX_ID + 1);
    case Tag::MARK:
      return check(take(field, launch.mark));
    case Tag::PROGRAM:
      return check(take(field, program) && field.length > 1);
    case Tag::DIRECTORY:
      return check(take(field, launch.directory));
    case Tag::ARGUMENT:
      return check(take(field, launch.arguments));
    case Tag::VARIABLE:
      return check(take(field, launch.variables));
    case Tag::STDIN:
      return check(take(field, launch.input));
    case Tag::STDOUT:
      return check(take(field, launch.output[0]));
    case Tag::STDERR:
      return check(take(field, launch.output[1]));
    case Tag::PID_FILE:
      return check(take(field, launch.pidFile) && field.length > 1);
    case Tag::OVERLAY:
      return check(take(field, launch.overlay));
    case Tag::ACCOUNT_FILES:
      return check(take(field, launch.accountFiles));
    case Tag::CONTROL_GROUP:
      return check(take(field, launch.controlGroups));
    case Tag::OPEN_FILES:
      return check(take(field, launch.openFiles));
    case Tag::GROUP:
      return check(take(field, launch.group));
    case Tag::USER:
      launch.switchesUser = true;
      return check(take(field, launch.user));
    case Tag::SUPPLEMENTARY_GROUP:
      launch.groups.push_back(0);
      return check(take(field, launch.groups.back()));
    default:
      return field.tag >= Tag::FIRST_OPTIONAL ? 0 : ENOTSUP;
  }
}

/** Searches as execvp(3) does, but with the PATH of the command. */
void findPrograms(std::string_view program, Launch& launch) {
  if (program.find('/') != std::string_view::npos) {
    launch.programs.emplace_back(program);
    return;
  }
  std::string_view path = USUAL_PATH;
  for (const std::string_view variable : launch.variables) {
    if (variable.starts_with(PATH_VARIABLE)) path = variable.substr(PATH_VARIABLE.size());
  }
  for (size_t from = 0; from <= path.size();) {
    const size_t colon = std::min(path.find(':', from), path.size());
    std::string place(path.substr(from, colon - from));
    if (!place.empty()) place += '/';
    launch.programs.push_back(place.append(program));
    from = colon + 1;
  }
}

}  // namespace

int readLaunch(Frame& frame, Launch& launch) {
  const char* program = nullptr;
  for (Field field; frame.next(field);) {
    const int error = readField(field, launch, program);
    if (error != 0) return error;
  }
  const bool isComplete = launch.id != nullptr && program != nullptr && launch.directory != nullptr;
  if (!frame.isWhole() || !isComplete || launch.arguments.empty()) return EINVAL;
  if (launch.mark == nullptr) launch.mark = "";
  findPrograms(program, launch);
  launch.shellArguments = {SHELL, nullptr};
  launch.shellArguments.insert(launch.shellArguments.end(), launch.arguments.begin() + 1, launch.arguments.end());
  for (auto* list : {&launch.arguments, &launch.variables, &launch.shellArguments}) list->push_back(nullptr);
  return 0;
}

}  // namespace mete::launcher
