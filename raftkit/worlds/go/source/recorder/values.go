package recorder

import (
	"encoding/binary"
	"math"
	"reflect"
	"runtime"
	"strings"
	"time"
	"unsafe"
)

const (
	longestText = 40
	longestName = 200
)

// A value is a Scalar of records.py. Its kind is Bool, Int or String; Invalid stands for None.
// A field may also have a Float64, and an operand an Int64, which stands for a time.Duration.
type value struct {
	kind   reflect.Kind
	number int64
	text   string
	name   string // the source text of its expression
}

func flag(is bool) value {
	if is {
		return value{kind: reflect.Bool, number: 1}
	}
	return value{kind: reflect.Bool}
}

func float(number float64) value {
	return value{kind: reflect.Float64, number: int64(math.Float64bits(number))}
}

// scalar returns a number, a flag or a string, and None for anything else.
func scalar(v reflect.Value, enumeration int) value {
	switch {
	case v.Kind() == reflect.Bool:
		return flag(v.Bool())
	case v.Kind() == reflect.String:
		return value{kind: reflect.String, text: v.String()}
	case v.CanInt():
		return integer(v.Int(), enumeration)
	case v.CanFloat():
		return float(v.Float())
	case v.CanUint():
		return integer(int64(v.Uint()), enumeration)
	}
	return value{}
}

func integer(number int64, enumeration int) value {
	for _, each := range tables.Enumerations[enumeration] {
		if each.Value == number {
			return value{kind: reflect.String, text: each.Name}
		}
	}
	return value{kind: reflect.Int, number: number}
}

// at returns the variable of a type at an address. Unlike reflect.NewAt, it does not fill a cache of package reflect,
// which would save the lab's code a lock later.
func at(t reflect.Type, address unsafe.Pointer) reflect.Value {
	const isIndirect, isAddressable = 1 << 7, 1 << 8
	v := struct {
		typ, address unsafe.Pointer
		flags        uintptr
	}{descriptor(t), address, uintptr(t.Kind()) | isIndirect | isAddressable}
	return *(*reflect.Value)(unsafe.Pointer(&v))
}

// variable returns a new one, for the same reason without reflect.New.
func variable(t reflect.Type) reflect.Value { return at(t, runtime.RaftkitNew(descriptor(t))) }

func descriptor(t reflect.Type) unsafe.Pointer { return (*[2]unsafe.Pointer)(unsafe.Pointer(&t))[1] }

// Value records an operand or a result, and passes it on.
func Value[T any](t *Thread, name string, enumeration int, operand T) T {
	if !fieldsOnly && t.isRecorded() {
		typ := reflect.TypeOf((*T)(nil)).Elem()
		if kind := typ.Kind(); typ == durationType {
			t.add(value{kind: reflect.Int64, number: *(*int64)(unsafe.Pointer(&operand)), name: name})
		} else if kind <= reflect.Uint64 || kind == reflect.String {
			v := read(kind, unsafe.Pointer(&operand), enumeration)
			v.name = name
			t.add(v)
		}
	}
	return operand
}

// add keeps one value for each text in a statement: the last.
func (t *Thread) add(v value) {
	for i := t.top().firstValue; i < len(t.values); i++ {
		if t.values[i].name == v.name {
			t.values[i] = v
			return
		}
	}
	t.values = append(t.values, v)
}

// Note records what a statement has assigned.
func Note[T any](t *Thread, name string, enumeration int, assigned T) *Thread {
	Value(t, name, enumeration, assigned)
	return t
}

// read does without reflect.Value, through which the variable would move to the heap.
func read(kind reflect.Kind, address unsafe.Pointer, enumeration int) value {
	switch kind {
	case reflect.Bool:
		return flag(*(*bool)(address))
	case reflect.String:
		return value{kind: reflect.String, text: *(*string)(address)}
	case reflect.Int8:
		return integer(int64(*(*int8)(address)), enumeration)
	case reflect.Uint8:
		return integer(int64(*(*uint8)(address)), enumeration)
	case reflect.Int16:
		return integer(int64(*(*int16)(address)), enumeration)
	case reflect.Uint16:
		return integer(int64(*(*uint16)(address)), enumeration)
	case reflect.Int32:
		return integer(int64(*(*int32)(address)), enumeration)
	case reflect.Uint32:
		return integer(int64(*(*uint32)(address)), enumeration)
	case reflect.Int, reflect.Uint:
		return integer(int64(*(*int)(address)), enumeration)
	}
	return integer(*(*int64)(address), enumeration)
}

func (p *packer) value(v value) {
	switch v.kind {
	case reflect.Bool:
		p.flag(v.number != 0)
	case reflect.Int:
		p.integer(v.number)
	case reflect.Int64:
		p.text(time.Duration(v.number).String())
	case reflect.Float64:
		*p = binary.BigEndian.AppendUint64(append(*p, 0xcb), uint64(v.number))
	case reflect.String:
		p.text(printable(v.text, longestText))
	default:
		p.nothing()
	}
}

func printable(text string, most int) string {
	return strings.ToValidUTF8(text[:min(len(text), most)], "")
}

// At is at, for the taps.
func At(t reflect.Type, address unsafe.Pointer) reflect.Value { return at(t, address) }
