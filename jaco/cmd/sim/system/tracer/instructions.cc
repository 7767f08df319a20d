#include "jaco/cmd/sim/system/tracer/instructions.h"

#include <Zydis/Zydis.h>

#include <csignal>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace jaco::sim {
namespace {

constexpr absl::string_view kRandomOpcode = "\x0f\xc7";
// ud0, which has the same operands and which compilers never emit.
constexpr absl::string_view kPatchedOpcode = "\x0f\xff";
// The ModRM bytes from this one on name a register for these instructions.
constexpr uint8_t kFirstRandomModRm = 0xf0;
// x86 decoding finds the true instruction boundaries within this distance.
constexpr size_t kSynchronizationBytes = 64;
constexpr int kInstructionsUntilCarryTest = 6;
constexpr uint64_t kCyclesPerNanosecond = 2;

// Returns nullopt for bytes that are no instruction of an ordinary program.
std::optional<ZydisDecodedInstruction> DecodeAt(absl::string_view code,
                                                size_t offset) {
  ZydisDecoder decoder;
  ZydisDecoderInit(&decoder, ZYDIS_MACHINE_MODE_LONG_64, ZYDIS_STACK_WIDTH_64);
  ZydisDecodedInstruction decoded;
  if (offset >= code.size() ||
      !ZYAN_SUCCESS(
          ZydisDecoderDecodeInstruction(&decoder, nullptr, code.data() + offset,
                                        code.size() - offset, &decoded)) ||
      decoded.meta.category == ZYDIS_CATEGORY_IO ||
      decoded.meta.category == ZYDIS_CATEGORY_IOSTRINGOP) {
    return std::nullopt;
  }
  return decoded;
}

// Real code tests the carry flag, by which rdrand reports success.
bool TestsCarrySoon(absl::string_view code, size_t offset) {
  for (int i = 0; i < kInstructionsUntilCarryTest; ++i) {
    const auto decoded = DecodeAt(code, offset);
    if (!decoded.has_value()) return false;
    if (decoded->cpu_flags != nullptr &&
        (decoded->cpu_flags->tested & ZYDIS_CPUFLAG_CF) != 0) {
      return true;
    }
    offset += decoded->length;
  }
  return false;
}

// Decodes from `start`, and returns whether the instruction that covers
// `opcode` is a random one, or nullopt if the bytes on the way are no code.
std::optional<bool> IsRandomWhenDecodedFrom(absl::string_view code,
                                            size_t start, size_t opcode) {
  while (const auto decoded = DecodeAt(code, start)) {
    start += decoded->length;
    if (start <= opcode) continue;
    if (start != opcode + kRandomOpcode.size() + 1) return false;
    return decoded->mnemonic == ZYDIS_MNEMONIC_RDPID ||
           ((decoded->mnemonic == ZYDIS_MNEMONIC_RDRAND ||
             decoded->mnemonic == ZYDIS_MNEMONIC_RDSEED) &&
            TestsCarrySoon(code, start));
  }
  return std::nullopt;
}

bool IsRandomInstruction(absl::string_view code, size_t opcode) {
  if (opcode < kSynchronizationBytes) {
    return IsRandomWhenDecodedFrom(code, 0, opcode).value_or(false);
  }
  int votes = 0;
  for (size_t i = 0; i < ZYDIS_MAX_INSTRUCTION_LENGTH; ++i) {
    const std::optional<bool> is_random = IsRandomWhenDecodedFrom(
        code, opcode - kSynchronizationBytes + i, opcode);
    if (is_random.has_value()) votes += *is_random ? 1 : -1;
  }
  return votes > 0;
}

std::vector<size_t> ScanMappedCode(const Tracee& tracee,
                                   const MappedCode& code) {
  std::string bytes(code.size, '\0');
  bytes.resize(tracee.Read(code.address, bytes.data(), bytes.size()));
  return FindRandomInstructions(bytes);
}

// `code` starts at the instruction. Returns its length, or 0 if it is another.
size_t EmulateRandom(absl::string_view code, user_regs_struct& registers,
                     Prng& entropy) {
  using R = user_regs_struct;
  constexpr decltype(R::rax) R::*kByNumber[] = {
      &R::rax, &R::rcx, &R::rdx, &R::rbx, &R::rsp, &R::rbp, &R::rsi, &R::rdi,
      &R::r8,  &R::r9,  &R::r10, &R::r11, &R::r12, &R::r13, &R::r14, &R::r15};
  const size_t size = code.size();
  const bool is_rdpid = absl::ConsumePrefix(&code, "\xf3");
  const bool is_short = absl::ConsumePrefix(&code, "\x66");
  const int rex = (code[0] & 0xf0) == 0x40 ? code[0] : 0;
  if (rex != 0) code.remove_prefix(1);
  if (!absl::ConsumePrefix(&code, kPatchedOpcode)) return 0;
  auto& target = registers.*kByNumber[(code[0] & 7) | (rex & 1) << 3];
  if (is_rdpid) {
    target = 0;
  } else {
    uint64_t value = entropy.Next();
    if ((rex & 8) == 0) {
      value = is_short ? (target & ~0xffffULL) | (value & 0xffff) : value >> 32;
    }
    target = value;
    // Sets the carry flag, and clears the other arithmetic flags.
    registers.eflags = (registers.eflags & ~0x8d5ULL) | 1;
  }
  return size - code.size() + 1;
}

size_t EmulateTimeStamp(absl::string_view code, user_regs_struct& registers,
                        Instant time) {
  const bool is_rdtscp = absl::StartsWith(code, "\x0f\x01\xf9");
  if (!is_rdtscp && !absl::StartsWith(code, "\x0f\x31")) return 0;
  const uint64_t cycles =
      static_cast<uint64_t>(time.nanoseconds()) * kCyclesPerNanosecond;
  registers.rax = cycles & 0xffffffff;
  registers.rdx = cycles >> 32;
  if (is_rdtscp) registers.rcx = 0;
  return is_rdtscp ? 3 : 2;
}

}  // namespace

std::vector<size_t> FindRandomInstructions(absl::string_view code) {
  std::vector<size_t> found;
  // The second byte is much rarer than the first.
  for (size_t at = code.find(kRandomOpcode[1], 1);
       at < code.size() - 1 && at != code.npos;
       at = code.find(kRandomOpcode[1], at + 1)) {
    if (code[at - 1] == kRandomOpcode[0] &&
        static_cast<uint8_t>(code[at + 1]) >= kFirstRandomModRm &&
        IsRandomInstruction(code, at - 1)) {
      found.push_back(at);
    }
  }
  return found;
}

void PatchRandomInstructions(const Tracee& tracee, const MappedCode& code) {
  using Key = std::tuple<dev_t, ino_t, time_t, long, uint64_t, uint64_t>;
  static auto& scanned = *new std::map<Key, std::vector<size_t>>;
  std::vector<size_t> offsets;
  if (code.file == nullptr) {
    offsets = ScanMappedCode(tracee, code);
  } else {
    const auto [entry, is_new] = scanned.try_emplace(
        {code.file->st_dev, code.file->st_ino, code.file->st_ctim.tv_sec,
         code.file->st_ctim.tv_nsec, code.file_offset, code.size});
    if (is_new) entry->second = ScanMappedCode(tracee, code);
    offsets = entry->second;
  }
  for (const size_t offset : offsets) {
    tracee.PatchByte(code.address + offset,
                     static_cast<uint8_t>(kPatchedOpcode[1]));
  }
}

bool EmulateInstruction(Tracee& tracee, Instant time, Prng& entropy) {
  const int signal = tracee.stop().value;
  if (signal != SIGSEGV && signal != SIGILL) return false;
  user_regs_struct& registers = tracee.registers();
  char bytes[8] = {};
  tracee.Read(registers.rip, bytes, sizeof(bytes));
  const absl::string_view code(bytes, sizeof(bytes));
  const size_t length = signal == SIGSEGV
                            ? EmulateTimeStamp(code, registers, time)
                            : EmulateRandom(code, registers, entropy);
  if (length == 0) return false;
  registers.rip += length;
  tracee.StoreRegisters();
  return true;
}

}  // namespace jaco::sim
