// Assembles a group's ephemeral disk and volume requests.

#include <map>
#include <string>

#include "jaco/jobs/file/assembly.h"

namespace jaco::jobs::file {

void FillStorage(const Assembly& assembly, const Setting& given, Group& group) {
  const Setting& disk = given.Block("ephemeral_disk");
  group.set_disk_mb(Layers{&disk}.Count("size", 300));
  group.set_sticky_disk(disk.Flag("sticky"));
  group.set_migrate_disk(disk.Flag("migrate"));
  std::map<std::string, const Setting*> by_name;
  for (const Setting* block : given.All("volume")) {
    const std::string name =
        block->text.empty() ? block->Text("Name") : block->text;
    if (!by_name.emplace(name, block).second) {
      assembly.Refuse(*block,
                      "the volume " + hcl::Quoted(name) + " is set twice");
    }
  }
  for (const auto& [name, block] : by_name) {
    VolumeRequest& volume = *group.add_volumes();
    volume.set_name(name);
    volume.set_source(block->Text("source"));
    volume.set_read_only(block->Flag("read_only"));
    volume.set_per_alloc(block->Flag("per_alloc"));
    volume.set_sticky(block->Flag("sticky"));
    volume.set_access_mode(block->Text("access_mode"));
  }
}

}  // namespace jaco::jobs::file
