#include "jaco/cmd/sim/system/tracer/core_file.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/procfs.h>
#include <sys/ptrace.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {
namespace {

constexpr uint64_t kCorePageBytes = 4096;

template <typename Struct>
absl::string_view BytesOfStruct(const Struct& value) {
  return {reinterpret_cast<const char*>(&value), sizeof(value)};
}

void AppendCoreNote(std::string& notes, Elf64_Word type,
                    absl::string_view data) {
  constexpr char kName[8] = "CORE";
  const Elf64_Nhdr header{sizeof("CORE"), static_cast<Elf64_Word>(data.size()),
                          type};
  absl::StrAppend(&notes, BytesOfStruct(header), BytesOfStruct(kName), data);
  notes.resize((notes.size() + 3) / 4 * 4);
}

void AppendThreadNotes(std::string& notes, const CoreThread& thread,
                       int signal) {
  elf_prstatus status{};
  status.pr_pid = thread.id;
  status.pr_cursig = static_cast<int16_t>(signal);
  static_assert(sizeof(status.pr_reg) == sizeof(user_regs_struct));
  // A thread that is being killed has only the registers of its last stop.
  std::memcpy(&status.pr_reg, &thread.tracee->registers(),
              sizeof(status.pr_reg));
  ptrace(PTRACE_GETREGS, thread.tracee->tid(), nullptr, &status.pr_reg);
  AppendCoreNote(notes, NT_PRSTATUS, BytesOfStruct(status));
  user_fpregs_struct floats{};
  ptrace(PTRACE_GETFPREGS, thread.tracee->tid(), nullptr, &floats);
  AppendCoreNote(notes, NT_FPREGSET, BytesOfStruct(floats));
}

std::string MappedFilesNote(const std::vector<MemoryRegion>& regions) {
  uint64_t count = 0;
  std::string ranges;
  std::string paths;
  for (const MemoryRegion& region : regions) {
    if (region.inode == 0 || absl::StartsWith(region.path, "/dev/")) continue;
    ++count;
    const uint64_t range[] = {region.begin, region.end,
                              region.offset / kCorePageBytes};
    absl::StrAppend(&ranges, BytesOfStruct(range));
    paths.append(region.path.c_str(), region.path.size() + 1);
  }
  return absl::StrCat(BytesOfStruct(count), BytesOfStruct(kCorePageBytes),
                      ranges, paths);
}

std::string CoreNotes(const std::vector<CoreThread>& threads, int signal,
                      const std::vector<MemoryRegion>& regions) {
  const pid_t tid = threads.front().tracee->tid();
  elf_prpsinfo process{};
  process.pr_pid = threads.front().id;
  std::string command = ReadProcFile(tid, "cmdline");
  std::ranges::replace(command, '\0', ' ');
  command.copy(process.pr_psargs, sizeof(process.pr_psargs) - 1);
  const std::string name = ReadProcFile(tid, "comm");
  name.substr(0, name.find('\n'))
      .copy(process.pr_fname, sizeof(process.pr_fname) - 1);
  std::string notes;
  AppendCoreNote(notes, NT_PRPSINFO, BytesOfStruct(process));
  for (const CoreThread& thread : threads) {
    AppendThreadNotes(notes, thread, signal);
  }
  AppendCoreNote(notes, NT_AUXV, ReadProcFile(tid, "auxv"));
  AppendCoreNote(notes, NT_FILE, MappedFilesNote(regions));
  return notes;
}

// Copies a region up to its first unreadable page, and returns that size. Pages
// of zeros become holes.
uint64_t CopyRegion(const Tracee& tracee, const MemoryRegion& region, int core,
                    uint64_t offset, int& error) {
  static constexpr char kZeros[kCorePageBytes] = {};
  char page[kCorePageBytes];
  uint64_t size = 0;
  for (; region.begin + size < region.end &&
         tracee.Read(region.begin + size, page, sizeof(page)) == sizeof(page);
       size += sizeof(page)) {
    if (std::memcmp(page, kZeros, sizeof(page)) != 0 &&
        pwrite(core, page, sizeof(page), static_cast<off_t>(offset + size)) !=
            sizeof(page)) {
      error = errno != 0 ? errno : ENOSPC;
    }
  }
  return size;
}

}  // namespace

absl::Status WriteCoreFile(const std::string& path,
                           const std::vector<CoreThread>& threads, int signal) {
  const Tracee& tracee = *threads.front().tracee;
  std::vector<MemoryRegion> regions = MemoryRegionsOf(tracee.tid());
  std::erase_if(regions, [](const auto& region) { return !region.readable(); });
  const std::string notes = CoreNotes(threads, signal, regions);
  const Elf64_Ehdr header{
      .e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB,
                  EV_CURRENT},
      .e_type = ET_CORE,
      .e_machine = EM_X86_64,
      .e_version = EV_CURRENT,
      .e_phoff = sizeof(Elf64_Ehdr),
      .e_ehsize = sizeof(Elf64_Ehdr),
      .e_phentsize = sizeof(Elf64_Phdr),
      .e_phnum = static_cast<Elf64_Half>(regions.size() + 1)};
  uint64_t offset = sizeof(header) + header.e_phnum * sizeof(Elf64_Phdr);
  std::string head = absl::StrCat(
      BytesOfStruct(header),
      BytesOfStruct(Elf64_Phdr{PT_NOTE, 0, offset, 0, 0, notes.size(), 0, 4}));
  offset = (offset + notes.size()) / kCorePageBytes * kCorePageBytes +
           kCorePageBytes;

  const env::Descriptor core(
      open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  int error = core.ok() ? 0 : errno;
  for (const MemoryRegion& region : regions) {
    if (error != 0) break;
    const uint64_t size = CopyRegion(tracee, region, core.get(), offset, error);
    const Elf64_Word flags = PF_R | (region.writable() ? PF_W : 0) |
                             (region.executable() ? PF_X : 0);
    absl::StrAppend(&head, BytesOfStruct(Elf64_Phdr{
                               PT_LOAD, flags, offset, region.begin, 0, size,
                               region.end - region.begin, kCorePageBytes}));
    offset += size;
  }
  if (error == 0 && (!env::WriteAll(core.get(), head + notes) ||
                     ftruncate(core.get(), static_cast<off_t>(offset)) != 0)) {
    error = errno;
  }
  if (error == 0) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot write ", path, ": ", env::ErrnoText(error)));
}

}  // namespace jaco::sim
