// Package labrpc has the functions that raftkit's sockrpc calls. A service has one method.
package labrpc

import "encoding/json"

type Service interface {
	Handle(method string, args []byte) []byte
}

type Server struct{ service Service }

func MakeServer() *Server                    { return &Server{} }
func MakeService(service any) Service        { return service.(Service) }
func (s *Server) AddService(service Service) { s.service = service }

func (s *Server) Dispatch(server, method, client string, args []byte) ([]byte, bool) {
	return s.service.Handle(method, args), true
}

func Marshall(value any) []byte {
	data, _ := json.Marshal(value)
	return data
}

func Unmarshall(data []byte, value any) { json.Unmarshal(data, value) }
