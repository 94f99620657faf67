package recorder

import _ "unsafe" // for go:linkname

// Tables describes the lab's source. ../rewriter writes the values into a file of another package, so that this package
// is the same for every lab, and Go compiles it only once.
type Tables struct {
	ModulePrefix     string // how the paths of the lab's packages begin, such as "6.5840/"
	IsService        bool   // whether the rewritten code is a service, and not a Raft
	Packages         []string
	Sites            []Site
	EnumeratedFields []EnumeratedField
	Enumerations     [][]Constant
}

// A Site is what the recorder needs to know of a statement.
type Site struct {
	MayWrite  bool
	IsWrapper bool   // its function takes a lock for its caller
	Lock      string // the source text of the lock that it takes
}

// An EnumeratedField is a field whose values are those of an enumeration.
type EnumeratedField struct {
	Package, Owner, Name string
	Enumeration          int
}

// A Constant is a value of an enumeration.
type Constant struct {
	Value int64
	Name  string
}

// The rewriter's file defines this variable, through go:linkname. Its value has only literals, so the linker fills it in,
// and it is complete before any package is initialized. An init function would come too late for a lab that calls its
// own functions to initialize a variable.
//
//go:linkname tables
var tables Tables

// WatchesService reports whether the recorder follows a service, and not a Raft.
func WatchesService() bool { return tables.IsService }
