package driver

import "reflect"

// A lab is what Make returns. As in the lab's own tests, its methods may return more than anybody uses.
type lab struct {
	rf    interface{}
	start Start
	state GetState
}

// killer returns what calls Kill; nothing where there is none.
func (l *lab) killer() func() {
	if exact := theLab.Killer(l.rf); exact != nil {
		return exact
	}
	return l.method(theLab.KillName)
}

// snapshotter returns what calls Snapshot; nothing where there is none.
func (l *lab) snapshotter(index int, data []byte) func() {
	if exact, ok := l.rf.(interface{ Snapshot(int, []byte) }); ok {
		return func() { exact.Snapshot(index, data) }
	}
	return l.method("Snapshot", index, data)
}

// installs asks CondInstallSnapshot whether the service may install a snapshot; a lab without the method always agrees.
// isKnown is false if the lab has the method, but with other types.
func (l *lab) installs(term int, index int, data []byte) (agrees bool, isKnown bool) {
	if exact, ok := l.rf.(interface {
		CondInstallSnapshot(int, int, []byte) bool
	}); ok {
		return exact.CondInstallSnapshot(term, index, data), true
	}
	found, values := l.bind("CondInstallSnapshot", term, index, data)
	if !found.IsValid() || needs(found) != 3 {
		return true, true // raftkit names a method with more or fewer parameters before the run
	}
	if values == nil || found.Type().NumOut() == 0 || found.Type().Out(0).Kind() != reflect.Bool {
		return false, false
	}
	return found.Call(values)[0].Bool(), true
}

// method finds one by its name and what it takes, whatever it returns. Looking for it draws from the runtime's chance,
// so that runs of labs that have exactly what is wanted do without.
func (l *lab) method(name string, arguments ...interface{}) func() {
	found, values := l.bind(name, arguments...)
	if values == nil {
		return nil
	}
	return func() { found.Call(values) }
}

// bind returns a method, and the arguments in the types that it takes; these are nil if they do not fit.
func (l *lab) bind(name string, arguments ...interface{}) (reflect.Value, []reflect.Value) {
	found := reflect.ValueOf(l.rf).MethodByName(name)
	if !found.IsValid() || needs(found) != len(arguments) {
		return found, nil
	}
	values := make([]reflect.Value, len(arguments))
	for i, each := range arguments {
		value, wanted := reflect.ValueOf(each), found.Type().In(i)
		if !value.CanConvert(wanted) || wanted.Kind() == reflect.String {
			return found, nil
		}
		values[i] = value.Convert(wanted)
	}
	return found, values
}

// needs counts the arguments that a call must have.
func needs(method reflect.Value) int {
	if method.Type().IsVariadic() {
		return method.Type().NumIn() - 1
	}
	return method.Type().NumIn()
}

// has says whether the Raft has a method of this name, whatever its type.
func (l *lab) has(name string) bool {
	return reflect.ValueOf(l.rf).MethodByName(name).IsValid()
}

// misfit says why a method cannot be called.
func (l *lab) misfit(name string) string {
	if found := reflect.ValueOf(l.rf).MethodByName(name); found.IsValid() {
		return "raftkit cannot call " + name + ", which is a " + found.Type().String()
	}
	return "there is no method " + name
}
