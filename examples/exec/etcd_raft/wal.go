package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"

	"go.etcd.io/etcd/raft/raftpb"
)

// A record is one line of the write-ahead log. It survives whole or not at all.
type record struct {
	Snapshot raftpb.Snapshot
	State    raftpb.HardState
	Entries  []raftpb.Entry
}

func checksummed(data []byte) []byte {
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(data), data)
}

func appendRecord(r record, fsync bool) {
	line := checksummed(must(json.Marshal(r)))
	disk(fields{"type": "append", "path": "wal", "data": line, "fsync": fsync})
}

// recoverRecords returns the records before the first torn one. It copies them
// to a new file, because after a failed fsync the old file may show data that
// no later fsync makes durable.
func recoverRecords() (records []record) {
	intact := []byte{}
	contents := disk(fields{"type": "read", "path": "wal"})
	for _, line := range bytes.SplitAfter(contents, []byte("\n")) {
		_, data, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
		if !bytes.Equal(line, checksummed(data)) {
			break
		}
		var r record
		check(json.Unmarshal(data, &r))
		records = append(records, r)
		intact = append(intact, line...)
	}
	disk(fields{"type": "remove", "path": "new"})
	disk(fields{"type": "write", "path": "new", "data": intact, "fsync": true})
	disk(fields{"type": "rename", "path": "new", "to": "wal"})
	disk(fields{"type": "fsync_dir"})
	return records
}
