// Writes with etcd's Go client until standard input is closed, and then prints
// the results as JSON. restarts.py runs it.
//
//	writers PREFIX ENDPOINT...
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	writers = 16
	pause   = 20 * time.Millisecond
	timeout = 10 * time.Second
)

type results struct {
	mutex   sync.Mutex
	Errors  map[string]string // By key. Empty for a successful write.
	Stored  map[string]int64  // The version of each key at the end.
	Slowest float64           // In seconds.
}

func (r *results) put(client *clientv3.Client, key string) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	start := time.Now()
	_, err := client.Put(ctx, key, "v")
	seconds := time.Since(start).Seconds()
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.Errors[key] = ""
	if err != nil {
		r.Errors[key] = err.Error()
	}
	if seconds > r.Slowest {
		r.Slowest = seconds
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	prefix := os.Args[1]
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[2:]})
	check(err)
	all := results{Errors: map[string]string{}, Stored: map[string]int64{}}
	running, stop := context.WithCancel(context.Background())
	var group sync.WaitGroup
	for i := 0; i < writers; i++ {
		group.Add(1)
		go func(writer int) {
			defer group.Done()
			for n := 0; running.Err() == nil; n++ {
				all.put(client, fmt.Sprintf("%s%d/%d", prefix, writer, n))
				// The first writer keeps a request in flight at all times.
				time.Sleep(pause * time.Duration(writer) / writers)
			}
		}(i)
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
	stop()
	group.Wait()
	stored, err := client.Get(context.Background(), prefix, clientv3.WithPrefix())
	check(err)
	for _, kv := range stored.Kvs {
		all.Stored[string(kv.Key)] = kv.Version
	}
	check(json.NewEncoder(os.Stdout).Encode(&all))
}
