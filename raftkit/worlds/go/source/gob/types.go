// Added to package gob, in virtual time. labrpc makes a decoder for each message, and each reads the descriptions of the
// same few types and compiles the same code for them.
//
// A decoder's tables depend only on the descriptions that it has read and on the types that it has compiled, in their
// order. So these steps form a tree, and all decoders that have taken the same steps share the tables of one node. A
// decoder copies them before it does any work of its own. Only steps without an error are remembered.

package gob

import "reflect"

// A lab takes a few hundred different steps. Beyond this number, new ones are not remembered.
const raftkitMostSteps = 2000

// A raftkitInput tells a step from the others that may follow the same one.
type raftkitInput struct {
	id          typeId
	target      *userTypeInfo // the type that is compiled; nil if a description is read
	description string
	endsMessage bool // gob accepts a description that is cut short by the end of its message
}

// A raftkitStep has the tables of a decoder after a step. They never change.
type raftkitStep struct {
	raftkitInput
	wireTypes map[typeId]*wireType
	engines   map[reflect.Type]map[typeId]**decEngine
	ignorers  map[typeId]**decEngine
	next      []*raftkitStep
}

var (
	raftkitRoot  raftkitStep
	raftkitSteps int
)

// raftkitFirstStep returns where a new decoder stands. A decoder that stands nowhere works as it does without raftkit.
func raftkitFirstStep() *raftkitStep {
	if !raftkitHasCaches() {
		return nil
	}
	return &raftkitRoot
}

// raftkitRecvType is recvType for a decoder with shared tables.
func (dec *Decoder) raftkitRecvType(id typeId) {
	dec.raftkitTakeStep(id, nil, func() error {
		dec.recvType(id)
		return dec.err
	})
}

// raftkitEngine is getDecEnginePtr for a decoder with shared tables.
func (dec *Decoder) raftkitEngine(id typeId, target *userTypeInfo) (**decEngine, error) {
	if engine := dec.decoderCache[target.user][id]; engine != nil {
		return engine, nil
	}
	err := dec.raftkitTakeStep(id, target, func() error {
		_, err := dec.getDecEnginePtr(id, target)
		return err
	})
	return dec.decoderCache[target.user][id], err
}

// raftkitTakeStep does the work of a step, unless its result is known.
func (dec *Decoder) raftkitTakeStep(id typeId, target *userTypeInfo, work func() error) error {
	from, unread := dec.raftkitAt, dec.buf.Bytes()
	step := from.find(id, target, unread)
	if step != nil {
		dec.buf.Drop(len(step.description))
		dec.raftkitAt, dec.wireType, dec.decoderCache, dec.ignorerCache = step, step.wireTypes, step.engines, step.ignorers
		return nil
	}

	dec.raftkitOwnTables()
	if err := work(); err != nil {
		return err
	}
	if raftkitSteps >= raftkitMostSteps {
		return nil
	}
	description := string(unread[:len(unread)-dec.buf.Len()])
	step = &raftkitStep{raftkitInput: raftkitInput{id, target, description, dec.buf.Len() == 0}}
	from.next = append(from.next, step)
	raftkitSteps++
	dec.raftkitAt, step.wireTypes, step.engines, step.ignorers = step, dec.wireType, dec.decoderCache, dec.ignorerCache
	return nil
}

// find returns the step after this one that has the same input, if there is one.
func (s *raftkitStep) find(id typeId, target *userTypeInfo, unread []byte) *raftkitStep {
	for _, step := range s.next {
		if step.id == id && step.target == target && (target != nil || step.reads(unread)) {
			return step
		}
	}
	return nil
}

// reads reports whether the rest of a message begins with the step's description.
func (s *raftkitStep) reads(unread []byte) bool {
	size := len(s.description)
	return size <= len(unread) && s.endsMessage == (size == len(unread)) && s.description == string(unread[:size])
}

// raftkitOwnTables gives a decoder tables that it may change.
func (dec *Decoder) raftkitOwnTables() {
	if dec.raftkitAt == nil {
		return
	}
	dec.raftkitAt = nil
	dec.wireType, dec.ignorerCache = raftkitCopy(dec.wireType), raftkitCopy(dec.ignorerCache)
	dec.decoderCache = raftkitCopy(dec.decoderCache)
	for typ, engines := range dec.decoderCache {
		dec.decoderCache[typ] = raftkitCopy(engines)
	}
}

func raftkitCopy[K comparable, V any](table map[K]V) map[K]V {
	copied := make(map[K]V, len(table))
	for key, value := range table {
		copied[key] = value
	}
	return copied
}
