package tester

// A Tgid is the number of a group of servers.
type Tgid int

// An IService is a part of a server that handles RPCs.
type IService interface{ Kill() }

// A Clnt is a clerk's way to the servers. This one compiles, and reaches nobody.
type Clnt struct{}

// Call returns false when the request or the reply was lost.
func (c *Clnt) Call(server string, method string, args any, reply any) bool { return false }
