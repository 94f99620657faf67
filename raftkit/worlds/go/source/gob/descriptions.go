// Added to package gob, in virtual time. labrpc makes an encoder for each message, and each describes the same few types.

package gob

import "reflect"

// raftkitDescribe writes the description of a type. Its bytes depend on nothing but the type, whose number is fixed for
// the whole program. Only the first encoding can compile code, so the later ones draw no random number and take no lock.
func (enc *Encoder) raftkitDescribe(b *encBuffer, info *typeInfo) {
	if raftkitHasCaches() && info.raftkitDescription != nil {
		b.Write(info.raftkitDescription)
		return
	}
	start := b.Len()
	enc.encode(b, reflect.ValueOf(info.wire), wireTypeUserInfo)
	if raftkitHasCaches() && enc.err == nil {
		info.raftkitDescription = append([]byte(nil), b.Bytes()[start:]...)
	}
}
