// Checks whether a history of linearizable_test.py is linearizable: porcupine HISTORY.json PICTURE.html
//
// It prints Ok, Illegal or Unknown. Unless that is Ok, it also draws the history and how far each key could be ordered.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// A key holds a sequence of words, which for a register has at most one. Each operation replies with what it has found.
type operation struct {
	Key, Kind, Value string
	Expected, Found  []string
	Call, Return     int64 // Return is 0 if the outcome is unknown
}

func text(words []string) string { return strings.Join(words, " ") }

func step(state, input, _ any) (bool, any) {
	before, op := state.(string), input.(operation)
	if op.Return != 0 && text(op.Found) != before {
		return false, nil
	}
	switch {
	case op.Kind == "append":
		return true, strings.TrimSpace(before + " " + op.Value)
	case op.Kind == "write", op.Kind == "compare-and-set" && text(op.Expected) == before:
		return true, op.Value
	}
	return true, before
}

func byKey(history []porcupine.Operation) (parts [][]porcupine.Operation) {
	keys := map[string][]porcupine.Operation{}
	for _, entry := range history {
		key := entry.Input.(operation).Key
		keys[key] = append(keys[key], entry)
	}
	for _, part := range keys {
		parts = append(parts, part)
	}
	return parts
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	data, err := os.ReadFile(os.Args[1])
	must(err)
	var operations []operation
	must(json.Unmarshal(data, &operations))

	var history []porcupine.Operation
	var ends []int64 // of each row in the picture, so that concurrent operations do not hide each other
	for _, op := range operations {
		end := op.Return
		if end == 0 { // it may take effect at any later time. After all others is the same as never
			end = math.MaxInt64 / 2
		}
		row := 0
		for row < len(ends) && ends[row] >= op.Call {
			row++
		}
		if row == len(ends) {
			ends = append(ends, 0)
		}
		ends[row] = end
		history = append(history, porcupine.Operation{ClientId: row, Input: op, Call: op.Call, Return: end})
	}

	model := porcupine.Model{
		Partition: byKey,
		Init:      func() any { return "" },
		Step:      step,
		DescribeOperation: func(input, _ any) string {
			op := input.(operation)
			return fmt.Sprintf("%s: %s %s, found %v", op.Key, op.Kind, op.Value, op.Found)
		},
	}
	verdict, info := porcupine.CheckOperationsVerbose(model, history, time.Minute)
	if verdict != porcupine.Ok {
		must(porcupine.VisualizePath(model, info, os.Args[2]))
	}
	fmt.Println(verdict)
}
