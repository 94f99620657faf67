package raft

import _ "testing"
