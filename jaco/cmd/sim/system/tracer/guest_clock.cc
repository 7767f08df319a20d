#include "jaco/cmd/sim/system/tracer/guest_clock.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <iterator>

#include "absl/time/time.h"
#include "jaco/base/check.h"
#include "jaco/env/posix/descriptor.h"

// The functions of the vDSO. They are copied to offset 0x800 of its first page,
// and the second page starts with GuestClock::Page. A reading takes 100 ns.
// When no readings are left, they make the system call, so that a loop that
// only reads the clock still lets other threads run.
asm(R"(
  .pushsection .rodata
  .macro jaco_read_clock
    leaq jaco_vdso_code + 0x800(%rip), %r8
    subq $1, 16(%r8)
    js 9f
    addq $100, (%r8)
    movq (%r8), %r9
  .endm
  .macro jaco_split_seconds
    movq %r9, %rax
    xorl %edx, %edx
    movl $1000000000, %ecx
    divq %rcx
  .endm
jaco_vdso_code:
jaco_vdso_clock_gettime:
    movl $228, %eax
    cmpl $7, %edi
    ja 9f
    movl $0x0c, %ecx   # The CPU clocks.
    btl %edi, %ecx
    jc 9f
    jaco_read_clock
    movl $0x21, %ecx   # The wall clocks.
    btl %edi, %ecx
    jnc 1f
    addq 8(%r8), %r9
1:  jaco_split_seconds
    movq %rax, (%rsi)
    movq %rdx, 8(%rsi)
    xorl %eax, %eax
    ret
jaco_vdso_gettimeofday:
    movl $96, %eax
    testq %rdi, %rdi
    jz 9f
    testq %rsi, %rsi
    jnz 9f
    jaco_read_clock
    addq 8(%r8), %r9
    jaco_split_seconds
    movq %rax, (%rdi)
    movq %rdx, %rax
    xorl %edx, %edx
    movl $1000, %ecx
    divq %rcx
    movq %rax, 8(%rdi)
    xorl %eax, %eax
    ret
jaco_vdso_time:
    movl $201, %eax
    jaco_read_clock
    addq 8(%r8), %r9
    jaco_split_seconds
    testq %rdi, %rdi
    jz 2f
    movq %rax, (%rdi)
2:  ret
jaco_vdso_getcpu:
    xorl %eax, %eax
    testq %rdi, %rdi
    jz 3f
    movl %eax, (%rdi)
3:  testq %rsi, %rsi
    jz 4f
    movl %eax, (%rsi)
4:  ret
9:  syscall
    ret
jaco_vdso_end:
  .popsection
)");

// NOLINTBEGIN(readability-identifier-naming): the labels above.
extern "C" const char jaco_vdso_code[], jaco_vdso_clock_gettime[],
    jaco_vdso_gettimeofday[], jaco_vdso_time[], jaco_vdso_getcpu[],
    jaco_vdso_end[];
// NOLINTEND(readability-identifier-naming)

namespace jaco::sim {
namespace {

constexpr char kClockFile[] = "/dev/.clock";
constexpr size_t kVdsoPageBytes = 4096;
constexpr size_t kVdsoBytes = 2 * kVdsoPageBytes;
constexpr size_t kVdsoCodeOffset = 0x800;
constexpr size_t kScratchOffset = kVdsoBytes - GuestClock::kScratchBytes;
constexpr int64_t kReadingsPerStop = 500;

const std::pair<const char*, const char*> kVdsoFunctions[] = {
    {"__vdso_clock_gettime", jaco_vdso_clock_gettime},
    {"__vdso_gettimeofday", jaco_vdso_gettimeofday},
    {"__vdso_time", jaco_vdso_time},
    {"__vdso_getcpu", jaco_vdso_getcpu}};
constexpr size_t kVdsoSymbols = std::size(kVdsoFunctions) + 1;

// The smallest shared object in which C libraries and Go find the functions.
struct VdsoHeaders {
  Elf64_Ehdr file;
  Elf64_Phdr segments[2];
  Elf64_Dyn dynamic[9];
  Elf64_Sym symbols[kVdsoSymbols];
  // One bucket, whose chain has all symbols.
  Elf64_Word hash[3];
  Elf64_Word chain[kVdsoSymbols];
  // The first version stands for the object, and all symbols have the second.
  struct {
    Elf64_Verdef definition;
    Elf64_Verdaux name;
  } versions[2];
  Elf64_Half symbol_versions[kVdsoSymbols];
  char names[128];
};
static_assert(sizeof(VdsoHeaders) <= kVdsoCodeOffset);

uint64_t VdsoOffsetOf(const char* label) {
  return kVdsoCodeOffset + (reinterpret_cast<uintptr_t>(label) -
                            reinterpret_cast<uintptr_t>(jaco_vdso_code));
}

void AddVdsoSymbols(VdsoHeaders& image) {
  constexpr char kNames[] = "\0linux-vdso.so.1\0LINUX_2.6";
  constexpr Elf64_Word kVersionName = sizeof("\0linux-vdso.so.1");
  constexpr Elf64_Word kVersionHash = 0x3ae75f6;
  std::memcpy(image.names, kNames, sizeof(kNames));
  image.versions[0] = {{VER_DEF_CURRENT, VER_FLG_BASE, 1, 1, 0,
                        sizeof(Elf64_Verdef), sizeof(image.versions[0])},
                       {1, 0}};
  image.versions[1] = {
      {VER_DEF_CURRENT, 0, 2, 1, kVersionHash, sizeof(Elf64_Verdef), 0},
      {kVersionName, 0}};
  Elf64_Word name = sizeof(kNames);
  Elf64_Word index = 0;
  for (const auto& [text, code] : kVdsoFunctions) {
    ++index;
    image.symbols[index] = {
        name, ELF64_ST_INFO(STB_GLOBAL, STT_FUNC), 0, 1, VdsoOffsetOf(code), 0};
    image.chain[index] = index - 1;
    image.symbol_versions[index] = 2;
    std::memcpy(image.names + name, text, std::strlen(text));
    name += static_cast<Elf64_Word>(std::strlen(text) + 1);
  }
  image.hash[0] = 1;
  image.hash[1] = kVdsoSymbols;
  image.hash[2] = index;
}

VdsoHeaders MakeVdsoHeaders() {
  constexpr uint64_t kDynamic = offsetof(VdsoHeaders, dynamic);
  constexpr uint64_t kDynamicBytes = sizeof(VdsoHeaders::dynamic);
  VdsoHeaders image{
      .file = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64,
                           ELFDATA2LSB, EV_CURRENT},
               .e_type = ET_DYN,
               .e_machine = EM_X86_64,
               .e_version = EV_CURRENT,
               .e_phoff = offsetof(VdsoHeaders, segments),
               .e_ehsize = sizeof(Elf64_Ehdr),
               .e_phentsize = sizeof(Elf64_Phdr),
               .e_phnum = 2},
      .segments = {{PT_LOAD, PF_R | PF_X, 0, 0, 0, kVdsoPageBytes,
                    kVdsoPageBytes, kVdsoPageBytes},
                   {PT_DYNAMIC, PF_R, kDynamic, kDynamic, kDynamic,
                    kDynamicBytes, kDynamicBytes, 8}},
      .dynamic = {{DT_SONAME, {1}},
                  {DT_HASH, {offsetof(VdsoHeaders, hash)}},
                  {DT_SYMTAB, {offsetof(VdsoHeaders, symbols)}},
                  {DT_SYMENT, {sizeof(Elf64_Sym)}},
                  {DT_STRTAB, {offsetof(VdsoHeaders, names)}},
                  {DT_STRSZ, {sizeof(VdsoHeaders::names)}},
                  {DT_VERDEF, {offsetof(VdsoHeaders, versions)}},
                  {DT_VERSYM, {offsetof(VdsoHeaders, symbol_versions)}},
                  {DT_NULL, {0}}}};
  AddVdsoSymbols(image);
  return image;
}

char* MapClockFile(int root) {
  const env::Descriptor file(
      openat(root, kClockFile + 1, O_RDWR | O_CREAT | O_CLOEXEC, 0700));
  JACO_CHECK(file.ok() && ftruncate(file.get(), kVdsoBytes) == 0);
  void* const mapping = mmap(nullptr, kVdsoBytes, PROT_READ | PROT_WRITE,
                             MAP_SHARED, file.get(), 0);
  JACO_CHECK(mapping != MAP_FAILED);
  return static_cast<char*>(mapping);
}

}  // namespace

GuestClock::GuestClock(int root, const SimClock& hardware, Duration wall_offset)
    : hardware_(hardware),
      wall_offset_(wall_offset),
      mapping_(MapClockFile(root)),
      page_(reinterpret_cast<Page*>(mapping_ + kVdsoPageBytes)) {
  const VdsoHeaders headers = MakeVdsoHeaders();
  std::memcpy(mapping_, &headers, sizeof(headers));
  std::memcpy(mapping_ + kVdsoCodeOffset, jaco_vdso_code,
              VdsoOffsetOf(jaco_vdso_end) - kVdsoCodeOffset);
  Update();
}

GuestClock::~GuestClock() { munmap(mapping_, kVdsoBytes); }

uint64_t GuestClock::MapInto(Tracee& tracee) {
  // A new program does not use the memory below its stack pointer yet.
  const uint64_t path = tracee.registers().rsp - 64;
  tracee.Write(path, kClockFile, sizeof(kClockFile));
  const long fd = tracee.Run(SYS_open, {path, O_RDWR});
  if (fd < 0) return 0;
  const long address =
      tracee.Run(SYS_mmap, {0, kVdsoBytes, PROT_READ | PROT_WRITE | PROT_EXEC,
                            MAP_SHARED, static_cast<uint64_t>(fd), 0});
  tracee.Run(SYS_close, {static_cast<uint64_t>(fd)});
  return static_cast<uint64_t>(std::max(address, 0L));
}

GuestClock::Scratch GuestClock::ScratchOf(uint64_t vdso) const {
  return {vdso + kScratchOffset, mapping_ + kScratchOffset};
}

Duration GuestClock::Read(clockid_t id) const {
  const bool is_wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE ||
                       id == CLOCK_REALTIME_ALARM || id == CLOCK_TAI;
  return Nanoseconds(page_->monotonic + (is_wall ? page_->wall_offset : 0));
}

void GuestClock::Update() {
  const int64_t monotonic = hardware_.Now().nanoseconds();
  page_->monotonic = std::max(page_->monotonic, monotonic);
  page_->wall_offset = absl::ToUnixNanos(hardware_.WallNow()) +
                       wall_offset_.nanoseconds() - monotonic;
  page_->readings_left = kReadingsPerStop;
}

void GuestClock::Advance(Duration cost) {
  page_->monotonic += cost.nanoseconds();
  page_->readings_left = kReadingsPerStop;
}

}  // namespace jaco::sim
