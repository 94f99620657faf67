// Package labrpc is a network that loses some replies. It has the course's names for the steps of a call.
package labrpc

import "math/rand"

type request struct {
	handle  func()
	replyCh chan bool
}

type Service struct{}

func (s *Service) dispatch(req request) {
	req.handle()
}

type Network struct {
	LossPercent int
	service     Service
}

func (rn *Network) processReq(req request) {
	rn.service.dispatch(req)
	req.replyCh <- rand.Intn(100) >= rn.LossPercent
}

type ClientEnd struct{ Network *Network }

// Call runs a handler, and reports whether its reply has arrived.
func (e *ClientEnd) Call(handle func()) bool {
	req := request{handle, make(chan bool)}
	go e.Network.processReq(req)
	ok := <-req.replyCh
	return ok
}
