package main

import "fmt"

const pollMax = 16

// A store is the state machine for the workloads "kv" and "log".
type store struct {
	Values map[string]int64
	Logs   map[string][]int64
}

func newStore() store {
	return store{map[string]int64{}, map[string][]int64{}}
}

func failure(code int) fields { return fields{"type": "error", "code": code} }

// execute returns the response to a request.
func (s store) execute(r request) fields {
	key := fmt.Sprint(r.Key)
	value, exists := s.Values[key]
	response := fields{"type": r.Type + "_ok"}
	switch {
	case r.Type == "send":
		response["offset"] = len(s.Logs[key])
		s.Logs[key] = append(s.Logs[key], r.Msg)
	case r.Type == "poll":
		response["msgs"] = s.poll(r.Offsets)
	case r.Type == "write":
		s.Values[key] = r.Value
	case !exists:
		return failure(codeNotFound)
	case r.Type == "read":
		response["value"] = value
	case value != r.From:
		return failure(codeMismatch)
	default:
		s.Values[key] = r.To
	}
	return response
}

func (s store) poll(offsets map[string]int) map[string][][2]int64 {
	found := map[string][][2]int64{}
	for key, first := range offsets {
		for i := first; i < len(s.Logs[key]) && i < first+pollMax; i++ {
			found[key] = append(found[key], [2]int64{int64(i), s.Logs[key][i]})
		}
	}
	return found
}
