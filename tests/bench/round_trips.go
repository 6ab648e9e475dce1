// round_trips.m31 in Go: two million round trips between two goroutines.
package main

import (
	"fmt"
	"time"
)

func main() {
	const count = 2000000
	questions, answers := make(chan int), make(chan int)
	go func() {
		for i := 0; i < count; i++ {
			answers <- <-questions + 1
		}
	}()
	t0 := time.Now()
	n := 0
	for i := 0; i < count; i++ {
		questions <- n
		n = <-answers
	}
	fmt.Println(n, time.Since(t0).Seconds())
}
