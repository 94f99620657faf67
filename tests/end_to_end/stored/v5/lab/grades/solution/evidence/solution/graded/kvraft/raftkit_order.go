package kvraft

import _ "testing"
