// The node protocol of jaco-sim.

package main

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
)

const (
	codeUnavailable = 11
	codeNotFound    = 20
	codeMismatch    = 22
)

type fields map[string]any

// A request is what a client sends. It is also the content of a log entry.
type request struct {
	Type    string         `json:"type"`
	MsgID   int64          `json:"msg_id"`
	Key     any            `json:"key,omitempty"`
	Value   int64          `json:"value,omitempty"`
	From    int64          `json:"from,omitempty"`
	To      int64          `json:"to,omitempty"`
	Msg     int64          `json:"msg,omitempty"`
	Offsets map[string]int `json:"offsets,omitempty"`
}

// A body has the fields of all inputs.
type body struct {
	request
	NodeID  string `json:"node_id"`
	Members []string
	Seed    int64
	Options map[string]int
	Node    string
	Data    []byte
	Code    int
	Text    string
}

type message struct {
	Src  string
	Body body
}

// A diskError is the panic value that makes the node abort.
type diskError string

var (
	stdin  = json.NewDecoder(os.Stdin)
	stdout = bufio.NewWriter(os.Stdout)
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func send(dest string, body fields) {
	check(json.NewEncoder(stdout).Encode(fields{"dest": dest, "body": body}))
}

func receive() (input message) {
	check(stdout.Flush())
	err := stdin.Decode(&input)
	if err == io.EOF {
		os.Exit(0)
	}
	check(err)
	return input
}

// disk makes a blocking request. A missing file reads as empty.
func disk(request fields) []byte {
	send("disk", request)
	response := receive().Body
	if response.Type == "error" && response.Code != codeNotFound {
		panic(diskError(response.Text))
	}
	return response.Data
}

func runTurn(handle func(message)) {
	defer func() {
		switch failure := recover().(type) {
		case nil:
			send("sim", fields{"type": "done"})
		case diskError:
			send("sim", fields{"type": "abort", "text": failure})
		default:
			panic(failure)
		}
	}()
	handle(receive())
}
