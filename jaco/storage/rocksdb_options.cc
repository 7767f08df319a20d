#include "jaco/storage/rocksdb_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>

#include <cstdarg>
#include <cstddef>
#include <memory>

#include "jaco/storage/block_checksums.h"

namespace jaco::storage {
namespace {

// A value that effectively disables a RocksDB limit, so that jaco's limits
// apply first.
constexpr int kNever = 1 << 30;

class NullLogger final : public rocksdb::Logger {
 public:
  // The level is above that of every message, so RocksDB formats fewer of them.
  NullLogger() : rocksdb::Logger(rocksdb::NUM_INFO_LOG_LEVELS) {}

  using rocksdb::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

// Returns RocksDB's defaults without a table factory. They are built once,
// because the constructor creates a whole block cache for its default factory.
// A factory cannot be shared: it adjusts its reads to the files it has opened.
const rocksdb::Options& DefaultsWithoutTables() {
  static const rocksdb::Options* const kDefaults = [] {
    auto* options = new rocksdb::Options();
    options->table_factory = nullptr;
    return options;
  }();
  return *kDefaults;
}

// Disables everything that makes a call wait, because there is no other thread
// to wait for.
void StayOnOneThread(rocksdb::Options& options) {
  options.max_subcompactions = 1;
  options.max_file_opening_threads = 1;
  options.max_bgerror_resume_count = 0;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.allow_concurrent_memtable_write = false;
  options.enable_write_thread_adaptive_yield = false;
  options.avoid_flush_during_shutdown = true;
  options.level0_slowdown_writes_trigger = kNever;
  options.level0_stop_writes_trigger = kNever;
  options.soft_pending_compaction_bytes_limit = 0;
  options.hard_pending_compaction_bytes_limit = 0;
}

}  // namespace

rocksdb::Options RepeatableOptions(rocksdb::Env* env) {
  rocksdb::Options options = DefaultsWithoutTables();
  options.env = env;
  options.create_if_missing = true;
  options.info_log = std::make_shared<NullLogger>();
  options.compression = rocksdb::kNoCompression;
  options.table_cache_numshardbits = 0;
  options.db_host_id = "";
  // Our file system adapter does not store an options file.
  options.fail_if_options_file_error = false;
  options.allow_fallocate = false;
  // The buffer is larger than what callers write between flushes, so RocksDB
  // never flushes on its own.
  options.write_buffer_size = size_t{1} << 30;
  // With that buffer size, even a small memtable would allocate 1 MiB.
  options.arena_block_size = size_t{32} << 10;
  // These are the defaults of RocksDB 7.8, which later versions have changed.
  options.compaction_readahead_size = 0;
  options.level_compaction_dynamic_level_bytes = false;
  options.write_dbid_to_manifest = false;
  StayOnOneThread(options);
  RecordChecksums(options);
  return options;
}

rocksdb::BlockBasedTableOptions RepeatableTableOptions(size_t cache_bytes) {
  rocksdb::BlockBasedTableOptions options;
  // The file system adapter checks the footer of this version.
  options.format_version = 5;
  // Otherwise RocksDB 9 lets the allocator decide the size of a filter.
  options.optimize_filters_for_memory = false;
  options.block_cache = rocksdb::NewLRUCache(cache_bytes,
                                             /*num_shard_bits=*/0);
  return options;
}

rocksdb::ReadOptions ScanOptions() {
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;
  return options;
}

}  // namespace jaco::storage
