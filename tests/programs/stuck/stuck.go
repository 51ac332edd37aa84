// A server whose goroutines deadlock after a restart. It catches every signal. usage: stuck DATA
package main

import (
	"net"
	"os"
	"os/signal"
	"sync"
)

var lock sync.Mutex

func compact(done chan bool) {
	lock.Lock()
	done <- true
}

func replay() {
	done := make(chan bool)
	lock.Lock()
	for i := 0; i < 3; i++ {
		go compact(done)
	}
	<-done
}

func main() {
	signal.Notify(make(chan os.Signal, 1))
	if os.Mkdir(os.Args[1]+"/began", 0o700) != nil {
		replay()
	}
	listener, _ := net.Listen("tcp4", ":7000")
	listener.Accept()
}
