//go:build !raftkit_watched

package main

// watched.go explains these.

func (s *server) watch(interface{})  {}
func (s *server) watchCut()          {}
func (s *server) watchApply()        {}
func (s *server) watchOutput(string) {}
func (s *server) reportLocks()       {}
func (w *world) sayRecords()         {}
func watchMade(interface{})          {}
func watchQuestion(bool)             {}
func watchReceived(int64)            {}
func watchDelivery(int64, int64)     {}
func watchReply(int64)               {}
func watchStop()                     {}
