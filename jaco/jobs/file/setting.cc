#include <algorithm>
#include <string>
#include <vector>

#include "jaco/jobs/file/settings.h"

namespace jaco::jobs::file {

const Setting* Setting::Find(absl::string_view member) const {
  for (const Setting& setting : members) {
    if (setting.key == member) return &setting;
  }
  return nullptr;
}

std::vector<const Setting*> Setting::All(absl::string_view member) const {
  std::vector<const Setting*> all;
  for (const Setting& setting : members) {
    if (setting.key == member) all.push_back(&setting);
  }
  return all;
}

const Setting& Setting::Block(absl::string_view member) const {
  static const Setting& empty = *new Setting;
  const Setting* found = Find(member);
  return found == nullptr ? empty : *found;
}

std::string Setting::Text(absl::string_view member,
                          absl::string_view otherwise) const {
  const std::string& given = Block(member).text;
  return given.empty() ? std::string(otherwise) : given;
}

bool Setting::IsEmpty() const {
  return number == 0 && text.empty() && texts.empty() && pairs.empty() &&
         std::all_of(members.begin(), members.end(),
                     [](const Setting& member) { return member.IsEmpty(); });
}

}  // namespace jaco::jobs::file
