#include "jaco/app/record/recording_file.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/app/record/values.h"
#include "jaco/base/error.h"
#include "jaco/base/version.h"

namespace jaco::record {
namespace {

constexpr size_t kPieceBytes = 64 << 10;
// Space reserved for the final record.
constexpr uint64_t kEndBytes = 512;

absl::Status RestorePiece(const FilePiece& piece, env::FileSystem& files) {
  if (piece.is_directory) {
    absl::Status status;
    std::string path;
    for (const absl::string_view part :
         absl::StrSplit(piece.path, '/', absl::SkipEmpty())) {
      absl::StrAppend(&path, "/", part);
      status.Update(files.CreateDirectory(path));
    }
    return status;
  }
  const bool is_new = piece.bytes.empty();
  const auto file = files.Open(
      piece.path, is_new ? env::OpenMode::kCreate : env::OpenMode::kReadWrite);
  if (!file.ok()) return file.status();
  return is_new ? (*file)->Truncate(piece.size)
                : (*file)->WriteAt(piece.offset, piece.bytes);
}

}  // namespace

RecordingWriter::RecordingWriter(std::ostream* out, uint64_t bytes_max,
                                 const RecordingKey& key)
    : out_(out),
      bytes_max_(bytes_max),
      sealer_({std::string(kVersion), key.path}, key.ring) {}

void RecordingWriter::AddDirectory(const std::string& path) {
  Add(Record::Tag::kFile,
      Packer::Pack(FilePiece{.path = path, .is_directory = true}));
}

// Omits runs of zeros, which make up most of a log segment.
void RecordingWriter::AddFile(const std::string& path, uint64_t size,
                              std::istream& in) {
  FilePiece piece{.path = path, .size = size};
  Add(Record::Tag::kFile, Packer::Pack(piece));
  for (; piece.offset < piece.size && !ended_; piece.offset += kPieceBytes) {
    piece.bytes.resize(
        std::min<uint64_t>(kPieceBytes, piece.size - piece.offset));
    if (!in.read(piece.bytes.data(),
                 static_cast<std::streamsize>(piece.bytes.size()))) {
      return End(absl::StrCat(path, " cannot be read"));
    }
    piece.bytes.erase(piece.bytes.find_last_not_of('\0') + 1);
    if (piece.bytes.empty()) continue;
    Add(Record::Tag::kFile, Packer::Pack(piece));
    Flush();
  }
}

void RecordingWriter::Add(Record::Tag tag, absl::string_view bytes) {
  if (ended_) return;
  if (tag == Record::Tag::kEnd) return End(std::string(bytes));
  if (written_ + sealer_.waiting() + bytes.size() + kEndBytes > bytes_max_) {
    return End(tag == Record::Tag::kFile
                   ? "the data directory is larger than half of record_bytes"
                   : "it has reached half of record_bytes");
  }
  sealer_.Add(tag, bytes);
}

void RecordingWriter::Write() {
  const std::string bytes = sealer_.Take();
  written_ += bytes.size();
  out_->write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush();
}

void RecordingWriter::Flush() {
  if (ended_) return;
  Write();
  if (out_->fail())
    End("it cannot be written: " + std::generic_category().message(errno));
}

void RecordingWriter::End(const std::string& why) {
  sealer_.Add(Record::Tag::kEnd, why.substr(0, kEndBytes / 2));
  Write();
  ended_ = true;
  OnEnd(why);
}

absl::Status RestoreFiles(RecordReader& records, env::FileSystem& files) {
  for (const Record* next = records.Peek(); next != nullptr;
       next = records.Peek()) {
    if (next->tag == Record::Tag::kEnd) {
      return MakeError(ErrorCode::kNotFound,
                       "nothing was recorded: " + next->bytes);
    }
    if (next->tag != Record::Tag::kFile) return absl::OkStatus();
    const absl::Status status =
        RestorePiece(Unpacker(next->bytes).Take<FilePiece>(), files);
    if (!status.ok()) return status;
    records.Pop();
  }
  return records.status().ok()
             ? MakeError(ErrorCode::kDataLoss,
                         "the recording ends before its first event")
             : records.status();
}

}  // namespace jaco::record
