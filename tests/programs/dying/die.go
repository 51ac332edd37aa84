// See die.c.
package main

import (
	"log"
	"os"
	"time"
)

var nowhere *int

func main() {
	time.Sleep(2 * time.Second)
	_ = os.WriteFile(os.Args[2]+"/file", nil, 0o600)
	counter, done := 0, make(chan bool)
	go func() {
		counter++
		done <- true
	}()
	switch os.Args[1] {
	case "race":
		counter++
	case "memory":
		*nowhere = 1
	case "panic":
		panic("the reason")
	case "error":
		log.Fatal("the reason")
	}
	<-done
}
