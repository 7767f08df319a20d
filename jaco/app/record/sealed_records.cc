#include "jaco/app/record/sealed_records.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/record/values.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"

namespace jaco::record {
namespace {

constexpr absl::string_view kFirstLine = "jaco-recording 1";
constexpr size_t kTagBytes = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr size_t kHeaderBytes =
    crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr size_t kLineBytesMax = 8192;

using StreamState = crypto_secretstream_xchacha20poly1305_state;
using StreamKey =
    std::array<uint8_t, crypto_secretstream_xchacha20poly1305_KEYBYTES>;

uint8_t* Bytes(std::string& text) {
  return reinterpret_cast<uint8_t*>(text.data());
}

// Derives a separate key, because `ring` may be the seal key, which has other
// uses.
StreamKey KeyOf(const server::Keyring& ring) {
  std::string secret = absl::StrCat(kFirstLine, ring.Encode());
  StreamKey key;
  crypto_generichash(key.data(), key.size(), Bytes(secret), secret.size(),
                     nullptr, 0);
  sodium_memzero(secret.data(), secret.size());
  return key;
}

// Reads up to `size` bytes; fewer at the end of the file. Allocates memory only
// as data arrives.
std::string ReadUpTo(std::istream& in, size_t size) {
  constexpr size_t kStep = size_t{1} << 20;
  std::string bytes;
  while (bytes.size() < size && in) {
    const size_t before = bytes.size();
    bytes.resize(std::min(size, before + kStep));
    in.read(bytes.data() + before,
            static_cast<std::streamsize>(bytes.size() - before));
    bytes.resize(before + static_cast<size_t>(in.gcount()));
  }
  return bytes;
}

}  // namespace

absl::StatusOr<RecordingHeader> ReadPreface(std::istream& in) {
  std::array<std::string, 3> lines;
  for (std::string& line : lines) {
    std::array<char, kLineBytesMax> text = {};
    in.getline(text.data(), text.size());
    line = text.data();
  }
  if (in && lines[0] == kFirstLine) return RecordingHeader{lines[1], lines[2]};
  return MakeError(ErrorCode::kDataLoss, "this file is not a jacod recording");
}

struct RecordWriter::State : StreamState {};

RecordWriter::RecordWriter(const RecordingHeader& preface,
                           const server::Keyring& key)
    : state_(std::make_unique<State>()) {
  std::string header(kHeaderBytes, '\0');
  crypto_secretstream_xchacha20poly1305_init_push(&*state_, Bytes(header),
                                                  KeyOf(key).data());
  start_ = absl::StrCat(kFirstLine, "\n", preface.version, "\n",
                        preface.key_path, "\n", header);
}

RecordWriter::~RecordWriter() = default;

void RecordWriter::Add(Record::Tag tag, absl::string_view bytes) {
  plain_ += Packer::Pack(tag, bytes);
}

std::string RecordWriter::Take() {
  std::string bytes = std::exchange(start_, "");
  if (plain_.empty()) return bytes;
  AppendLittleEndian(static_cast<uint32_t>(plain_.size()), &bytes);
  const size_t begin = bytes.size();
  bytes.resize(begin + plain_.size() + kTagBytes);
  crypto_secretstream_xchacha20poly1305_push(&*state_, Bytes(bytes) + begin,
                                             nullptr, Bytes(plain_),
                                             plain_.size(), nullptr, 0, 0);
  plain_ = std::string();
  return bytes;
}

struct RecordReader::State : StreamState {};

RecordReader::RecordReader(std::istream* in, const server::Keyring& key)
    : in_(in), state_(std::make_unique<State>()) {
  std::string header = ReadUpTo(*in, kHeaderBytes);
  header.resize(kHeaderBytes);
  crypto_secretstream_xchacha20poly1305_init_pull(&*state_, Bytes(header),
                                                  KeyOf(key).data());
}

RecordReader::~RecordReader() = default;

const Record* RecordReader::Peek() {
  while (records_.empty() && status_.ok() && ReadChunk()) {
  }
  return records_.empty() ? nullptr : &records_.front();
}

bool RecordReader::Fail(absl::string_view why) {
  status_ = MakeError(ErrorCode::kDataLoss, why);
  return false;
}

bool RecordReader::ReadChunk() {
  const std::string length = ReadUpTo(*in_, sizeof(uint32_t));
  if (length.size() < sizeof(uint32_t)) return false;
  const size_t size = LoadLittleEndian<uint32_t>(length.data());
  std::string sealed = ReadUpTo(*in_, size + kTagBytes);
  if (sealed.size() < size + kTagBytes) return false;
  std::string plain(size, '\0');
  if (crypto_secretstream_xchacha20poly1305_pull(
          &*state_, Bytes(plain), nullptr, nullptr, Bytes(sealed),
          sealed.size(), nullptr, 0) != 0) {
    return Fail(chunks_ == 0 ? "the key does not decrypt this recording"
                             : "the recording is corrupt from this point on");
  }
  ++chunks_;
  for (Unpacker unpacker(plain); !unpacker.rest().empty();) {
    auto record = unpacker.Take<Record>();
    if (!unpacker.ok())
      return Fail("this build does not support the format of the records");
    records_.push_back(std::move(record));
  }
  return true;
}

}  // namespace jaco::record
