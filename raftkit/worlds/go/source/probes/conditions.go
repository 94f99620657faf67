package raftkit

import (
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// A condition is one of --break-on: a function that begins, or else a word in a line that the lab prints.
type condition struct {
	sites  []byte
	word   string
	server int64
	fields []interface{} // each as "term=4", in the form of plain
}

// The goroutines that have printed such a line. Each stops before its next statement.
var printers []uint64

// plain lets prev_log_index stand for PrevLogIndex.
func plain(text string) string { return strings.ToLower(strings.ReplaceAll(text, "_", "")) }

func (c *condition) holds(s *server, facts []string) bool {
	isMissing := func(field interface{}) bool { return !slices.Contains(facts, field.(string)) }
	return (c.server == anyServer || c.server == s.numberOrAny()) && !slices.ContainsFunc(c.fields, isMissing)
}

func meetsCondition(site int, s *server, args interface{}) bool {
	for i := range plan.conditions {
		if c := &plan.conditions[i]; c.sites[site] == 1 && c.holds(s, fieldsOf(args)) {
			return true
		}
	}
	return false
}

// fieldsOf does without package fmt, which would call the lab's String methods.
func fieldsOf(args interface{}) (facts []string) {
	v := reflect.Indirect(reflect.ValueOf(args))
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		field := v.Field(i)
		text := field.String()
		switch {
		case field.CanInt():
			text = strconv.FormatInt(field.Int(), 10)
		case field.CanUint():
			text = strconv.FormatUint(field.Uint(), 10)
		case field.Kind() == reflect.Bool:
			text = strconv.FormatBool(field.Bool())
		}
		facts = append(facts, plain(v.Type().Field(i).Name+"="+text))
	}
	return facts
}

func notePrinted(text []byte) {
	isGap := func(r rune) bool { return r != '=' && r != '-' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for _, c := range plan.conditions {
		words := strings.FieldsFunc(plain(string(text)), isGap)
		if slices.Contains(words, c.word) && c.holds(currentServer(), words) {
			printers = append(printers, runtime.RaftkitGoid())
			return
		}
	}
}

func hasPrintedMatch() bool {
	i := slices.Index(printers, runtime.RaftkitGoid())
	if i >= 0 {
		printers = slices.Delete(printers, i, i+1)
	}
	return i >= 0
}
