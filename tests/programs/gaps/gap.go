// The modes call and safe of gap.c.
package main

import (
	"fmt"
	"math/rand"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var counter atomic.Int64

func add(mutex *sync.Mutex, pipe *os.File) {
	for i := 0; i < 100; i++ {
		time.Sleep(time.Duration(1000+rand.Intn(40000)) * time.Microsecond)
		mutex.Lock()
		seen := counter.Load()
		_, _ = pipe.WriteString("x")
		if counter.Swap(seen+1) != seen {
			fmt.Println("LOST")
		}
		mutex.Unlock()
	}
}

func main() {
	unread, pipe, _ := os.Pipe()
	defer unread.Close()
	one, other := new(sync.Mutex), new(sync.Mutex)
	if os.Args[1] == "safe" {
		other = one
	}
	fmt.Println("adding")
	go add(one, pipe)
	add(other, pipe)
	time.Sleep(time.Hour)
}
