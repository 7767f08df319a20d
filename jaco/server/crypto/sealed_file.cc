#include "jaco/server/crypto/sealed_file.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/memory/memory.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kMagic = "JACOSEAL";
constexpr uint8_t kSealedFileVersion = 1;
enum class Kind : uint8_t { kPassphrase = 1, kKey = 2 };

constexpr size_t kSaltBytes = crypto_pwhash_argon2id_SALTBYTES;
constexpr size_t kKeyBytes = crypto_secretstream_xchacha20poly1305_KEYBYTES;
constexpr size_t kStreamHeadBytes =
    crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr size_t kAddedBytes = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr size_t kProofBytes = 8;
constexpr size_t kPieceBytes = size_t{64} << 10;  // of plain bytes
constexpr size_t kHeadBytes = 8 + 1 + 1 + 4 + 4 + kSaltBytes + kProofBytes +
                              kStreamHeadBytes + sizeof(uint32_t);

// A file may not make us work for ever, nor take all memory.
constexpr uint32_t kPassesMax = 16;
constexpr uint32_t kMemoryKibMin = 8;
constexpr uint32_t kMemoryKibMax = uint32_t{1} << 20;

struct Key {
  ~Key() { sodium_memzero(bytes.data(), bytes.size()); }
  std::array<uint8_t, kKeyBytes> bytes = {};
};

struct Head {
  Kind kind = Kind::kKey;
  PassphraseCost cost;
  std::string salt;
  std::string proof;
  std::string stream_head;
};

const uint8_t* Bytes(absl::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}
uint8_t* Bytes(std::string& text) {
  return reinterpret_cast<uint8_t*>(text.data());
}

absl::Status CorruptAt(size_t offset) {
  return MakeError(
      ErrorCode::kDataLoss,
      absl::StrCat("the sealed file is corrupt or truncated at offset ",
                   offset));
}

bool IsHexKey(absl::string_view text) {
  return text.size() == 2 * kKeyBytes &&
         std::all_of(text.begin(), text.end(), absl::ascii_isxdigit);
}

// Says that a key is the right one, and nothing of it.
std::string ProofOf(const Key& key) {
  constexpr absl::string_view kPurpose = "sealed file";
  std::string hash(crypto_generichash_BYTES_MIN, '\0');
  crypto_generichash(Bytes(hash), hash.size(), Bytes(kPurpose), kPurpose.size(),
                     key.bytes.data(), key.bytes.size());
  return hash.substr(0, kProofBytes);
}

absl::Status DeriveKey(const Head& head, absl::string_view secret, Key* key) {
  if (head.kind == Kind::kKey) {
    if (!IsHexKey(secret)) {
      return MakeError(ErrorCode::kPermissionDenied,
                       "the file is encrypted with a key of 64 hexadecimal "
                       "characters, but the given secret is not such a key");
    }
    std::string bytes = absl::HexStringToBytes(secret);
    std::copy(bytes.begin(), bytes.end(), key->bytes.begin());
    sodium_memzero(bytes.data(), bytes.size());
    return absl::OkStatus();
  }
  const int made = crypto_pwhash_argon2id(
      key->bytes.data(), key->bytes.size(), secret.data(), secret.size(),
      Bytes(head.salt), head.cost.passes, size_t{head.cost.memory_kib} * 1024,
      crypto_pwhash_argon2id_ALG_ARGON2ID13);
  return made == 0
             ? absl::OkStatus()
             : absl::InternalError(absl::StrCat(
                   "not enough memory to derive a key: ", head.cost.memory_kib,
                   " KiB are needed"));
}

std::string EncodeHead(const Head& head) {
  std::string bytes(kMagic);
  bytes.push_back(static_cast<char>(kSealedFileVersion));
  bytes.push_back(static_cast<char>(head.kind));
  AppendLittleEndian(head.cost.passes, &bytes);
  AppendLittleEndian(head.cost.memory_kib, &bytes);
  absl::StrAppend(&bytes, head.salt, head.proof, head.stream_head);
  AppendLittleEndian(Crc32c(bytes), &bytes);
  return bytes;
}

absl::StatusOr<Head> DecodeHead(absl::string_view bytes) {
  if (bytes.size() < kHeadBytes || !IsSealedFile(bytes)) return CorruptAt(0);
  const absl::string_view body = bytes.substr(0, kHeadBytes - 4);
  if (LoadLittleEndian<uint32_t>(bytes.data() + body.size()) != Crc32c(body)) {
    return CorruptAt(0);
  }
  ByteReader reader(body.substr(kMagic.size()));
  const auto version = reader.Read<uint8_t>();
  if (version != kSealedFileVersion) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("the file is encrypted in format version ", version,
                     "; this build knows version ", kSealedFileVersion));
  }
  const auto kind = reader.Read<uint8_t>();
  Head head;
  head.kind = static_cast<Kind>(kind);
  head.cost.passes = reader.Read<uint32_t>();
  head.cost.memory_kib = reader.Read<uint32_t>();
  head.salt = std::string(reader.ReadBytes(kSaltBytes));
  head.proof = std::string(reader.ReadBytes(kProofBytes));
  head.stream_head = std::string(reader.ReadBytes(kStreamHeadBytes));
  const bool known = kind == 1 || kind == 2;
  if (!known || head.cost.passes < 1 || head.cost.passes > kPassesMax ||
      head.cost.memory_kib < kMemoryKibMin ||
      head.cost.memory_kib > kMemoryKibMax) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the file is encrypted with a method or key derivation "
                     "cost that this build does not support");
  }
  return head;
}

absl::StatusOr<std::string> Seal(env::Entropy& entropy,
                                 absl::string_view secret, bool passphrase,
                                 const PassphraseCost& cost,
                                 absl::string_view plain) {
  const auto sealer = FileSealer::Begin(entropy, secret, passphrase, cost);
  if (!sealer.ok()) return sealer.status();
  std::string sealed = (*sealer)->Add(plain);
  return sealed + (*sealer)->Finish();
}

}  // namespace

bool IsSealedFile(absl::string_view bytes) {
  return absl::StartsWith(bytes, kMagic);
}

absl::StatusOr<std::string> SealWithPassphrase(env::Entropy& entropy,
                                               absl::string_view passphrase,
                                               const PassphraseCost& cost,
                                               absl::string_view plain) {
  return Seal(entropy, passphrase, /*passphrase=*/true, cost, plain);
}

absl::StatusOr<std::string> SealWithKey(env::Entropy& entropy,
                                        absl::string_view key,
                                        absl::string_view plain) {
  return Seal(entropy, key, /*passphrase=*/false, {}, plain);
}

absl::StatusOr<std::string> OpenSealedFile(absl::string_view sealed,
                                           absl::string_view secret) {
  const auto opener = FileOpener::Begin(sealed, secret);
  if (!opener.ok()) return opener.status();
  auto plain = (*opener)->Add(sealed.substr(kHeadBytes));
  if (!plain.ok()) return plain;
  const auto rest = (*opener)->Finish();
  if (!rest.ok()) return rest;
  return *std::move(plain) + *rest;
}

// ---- Piece by piece.

struct FileSealer::State {
  ~State() { sodium_memzero(&stream, sizeof(stream)); }

  std::string head;  // is part of what is vouched for
  bool head_written = false;
  crypto_secretstream_xchacha20poly1305_state stream;
  std::string waiting;  // up to a piece: it may be the last one
};

FileSealer::FileSealer(std::unique_ptr<State> state)
    : state_(std::move(state)) {}
FileSealer::~FileSealer() = default;

absl::StatusOr<std::unique_ptr<FileSealer>> FileSealer::Begin(
    env::Entropy& entropy, absl::string_view secret, bool passphrase,
    const PassphraseCost& cost) {
  Head head{.kind = passphrase ? Kind::kPassphrase : Kind::kKey,
            .cost = passphrase ? cost
                               : PassphraseCost{.passes = 1,
                                                .memory_kib = kMemoryKibMin}};
  if (passphrase) secret = absl::StripAsciiWhitespace(secret);
  head.salt.resize(kSaltBytes);
  entropy.Fill(absl::MakeSpan(Bytes(head.salt), head.salt.size()));
  Key key;
  absl::Status derived = DeriveKey(head, secret, &key);
  if (!derived.ok()) return derived;
  head.proof = ProofOf(key);
  head.stream_head.resize(kStreamHeadBytes);
  auto state = std::make_unique<State>();
  crypto_secretstream_xchacha20poly1305_init_push(
      &state->stream, Bytes(head.stream_head), key.bytes.data());
  state->head = EncodeHead(head);
  return absl::WrapUnique(new FileSealer(std::move(state)));
}

std::string FileSealer::Push(absl::string_view piece, bool last) {
  std::string sealed(piece.size() + kAddedBytes, '\0');
  crypto_secretstream_xchacha20poly1305_push(
      &state_->stream, Bytes(sealed), nullptr, Bytes(piece), piece.size(),
      Bytes(state_->head), state_->head.size(),
      last ? crypto_secretstream_xchacha20poly1305_TAG_FINAL
           : crypto_secretstream_xchacha20poly1305_TAG_MESSAGE);
  return sealed;
}

std::string FileSealer::Add(absl::string_view plain) {
  std::string sealed;
  if (!std::exchange(state_->head_written, true)) sealed = state_->head;
  std::string& waiting = state_->waiting;
  while (waiting.size() + plain.size() > kPieceBytes) {
    const absl::string_view next =
        plain.substr(0, kPieceBytes - waiting.size());
    absl::StrAppend(&waiting, next);
    plain.remove_prefix(next.size());
    absl::StrAppend(&sealed, Push(waiting, /*last=*/false));
    waiting.clear();
  }
  absl::StrAppend(&waiting, plain);
  return sealed;
}

std::string FileSealer::Finish() {
  std::string sealed = Add("");
  return sealed + Push(state_->waiting, /*last=*/true);
}

struct FileOpener::State {
  ~State() { sodium_memzero(&stream, sizeof(stream)); }

  std::string head;
  crypto_secretstream_xchacha20poly1305_state stream;
  std::string waiting;     // of a piece that is not here whole
  size_t at = kHeadBytes;  // where that begins
  bool ended = false;
};

FileOpener::FileOpener(std::unique_ptr<State> state)
    : state_(std::move(state)) {}
FileOpener::~FileOpener() = default;

absl::StatusOr<std::unique_ptr<FileOpener>> FileOpener::Begin(
    absl::string_view begin, absl::string_view secret) {
  static_assert(kSealedHeadBytes == kHeadBytes);
  const auto head = DecodeHead(begin);
  if (!head.ok()) return head.status();
  Key key;
  absl::Status derived =
      DeriveKey(*head, absl::StripAsciiWhitespace(secret), &key);
  if (!derived.ok()) return derived;
  if (ProofOf(key) != head->proof) {
    return MakeError(ErrorCode::kPermissionDenied,
                     head->kind == Kind::kKey
                         ? "wrong key: the file is encrypted with another key"
                         : "wrong passphrase: the file is encrypted with "
                           "another passphrase");
  }
  auto state = std::make_unique<State>();
  state->head = std::string(begin.substr(0, kHeadBytes));
  if (crypto_secretstream_xchacha20poly1305_init_pull(
          &state->stream, Bytes(head->stream_head), key.bytes.data()) != 0) {
    return CorruptAt(0);
  }
  return absl::WrapUnique(new FileOpener(std::move(state)));
}

absl::Status FileOpener::Pull(absl::string_view piece, std::string* plain) {
  if (state_->ended || piece.size() < kAddedBytes) return CorruptAt(state_->at);
  const size_t begin = plain->size();
  plain->resize(begin + piece.size() - kAddedBytes);
  uint8_t tag = 0;
  if (crypto_secretstream_xchacha20poly1305_pull(
          &state_->stream, Bytes(*plain) + begin, nullptr, &tag, Bytes(piece),
          piece.size(), Bytes(state_->head), state_->head.size()) != 0) {
    return CorruptAt(state_->at);
  }
  state_->at += piece.size();
  state_->ended = tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL;
  return absl::OkStatus();
}

absl::StatusOr<std::string> FileOpener::Add(absl::string_view sealed) {
  constexpr size_t kSealedBytes = kPieceBytes + kAddedBytes;
  std::string plain;
  std::string& waiting = state_->waiting;
  while (waiting.size() + sealed.size() >= kSealedBytes) {
    const absl::string_view next =
        sealed.substr(0, kSealedBytes - waiting.size());
    absl::StrAppend(&waiting, next);
    sealed.remove_prefix(next.size());
    absl::Status status = Pull(waiting, &plain);
    if (!status.ok()) return status;
    waiting.clear();
  }
  absl::StrAppend(&waiting, sealed);
  return plain;
}

absl::StatusOr<std::string> FileOpener::Finish() {
  std::string plain;
  if (state_->ended && state_->waiting.empty()) return plain;
  absl::Status status = Pull(state_->waiting, &plain);
  if (status.ok() && !state_->ended) status = CorruptAt(state_->at);
  if (!status.ok()) return status;
  state_->waiting.clear();
  return plain;
}

}  // namespace jaco::server
