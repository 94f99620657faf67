package driver

import "reflect"

// A tester is the row of raftkit/course/testers.py for this lab, which says what its fields mean.
type tester struct {
	isOfCourse, readsDuringMake, asksBeforeInstalling, callsKill, keepsArgumentType, ignoresGobErrors bool
}

// testerOf reads that row from a CreateServer.
func testerOf(m map[string]interface{}) tester {
	row := m["tester"].(map[string]interface{})
	return tester{
		isOfCourse:           row["is_of_course"].(bool),
		readsDuringMake:      row["reads_during_make"].(bool),
		asksBeforeInstalling: row["asks_before_installing"].(bool),
		callsKill:            row["calls_kill"].(bool),
		keepsArgumentType:    row["keeps_argument_type"].(bool),
		ignoresGobErrors:     row["ignores_gob_errors"].(bool),
	}
}

// A reading is what a tester takes an ApplyMsg for.
type reading int

const (
	asNothing reading = iota
	asCommand
	asSnapshot
)

// read decides by a message's flags, of which a lab may have set both.
func (t tester) read(message reflect.Value, hasSnapshots bool) (reading, int64) {
	index, isCommand := commandIndex(message)
	isSnapshot := flagOf(message, "SnapshotValid")
	if t.isOfCourse && hasSnapshots {
		isCommand = isCommand && !isSnapshot
	} else if t.isOfCourse {
		isSnapshot = false
	}
	switch {
	case isCommand:
		return asCommand, index
	case isSnapshot:
		return asSnapshot, numberOf(message, "SnapshotIndex")
	}
	return asNothing, 0
}
