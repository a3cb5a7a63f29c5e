// Joins three sites by links with a delay, a bandwidth and losses. Site N is the TUN device siteN, with the address 10.88.N.2.
package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand"
	"runtime"
	"syscall"
	"time"
	"unsafe"
)

const (
	sites = 3
	// A packet is dropped when those before it need longer than this to leave.
	maxQueue = 50 * time.Millisecond
	// The third byte of an IPv4 header's destination.
	siteOffset = 18
)

var (
	delay       = flag.Duration("delay", 0, "one way")
	megabits    = flag.Float64("megabits", 1000, "per second, in each direction of each link")
	lossPercent = flag.Float64("loss", 0, "percent of packets")
)

type packet struct {
	due   time.Time
	bytes []byte
}

// One direction between two sites.
type link struct {
	idleAt   time.Time
	inFlight chan packet
}

func (l *link) send(bytes []byte) {
	now := time.Now()
	if l.idleAt.Before(now) {
		l.idleAt = now
	}
	if rand.Float64()*100 < *lossPercent || l.idleAt.Sub(now) > maxQueue {
		return
	}
	l.idleAt = l.idleAt.Add(time.Duration(float64(8*len(bytes)) / *megabits * float64(time.Microsecond)))
	l.inFlight <- packet{l.idleAt.Add(*delay), append([]byte(nil), bytes...)}
}

func (l *link) deliver(device int) {
	// Go's timers wake up to a millisecond late.
	runtime.LockOSThread()
	for next := range l.inFlight {
		for wait := time.Until(next.due); wait > 0; wait = time.Until(next.due) {
			pause := syscall.NsecToTimespec(int64(wait))
			syscall.Nanosleep(&pause, nil)
		}
		if _, err := syscall.Write(device, next.bytes); err != nil {
			log.Fatalf("delivering a packet: %v", err)
		}
	}
}

func openDevice(name string) int {
	device, err := syscall.Open("/dev/net/tun", syscall.O_RDWR, 0)
	if err != nil {
		log.Fatalf("opening /dev/net/tun: %v", err)
	}
	request := struct {
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{flags: syscall.IFF_TUN | syscall.IFF_NO_PI}
	copy(request.name[:], name)
	if _, _, failure := syscall.Syscall(syscall.SYS_IOCTL, uintptr(device), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request))); failure != 0 {
		log.Fatalf("making %s: %v", name, failure)
	}
	return device
}

func route(from int, devices []int) {
	links := map[byte]*link{}
	for number, device := range devices {
		out := &link{inFlight: make(chan packet, 1<<16)}
		links[byte(number+1)] = out
		go out.deliver(device)
	}
	buffer := make([]byte, 1<<16)
	for {
		length, err := syscall.Read(from, buffer)
		if err != nil {
			log.Fatalf("reading a packet: %v", err)
		}
		if out := links[buffer[siteOffset]]; out != nil && buffer[0]>>4 == 4 {
			out.send(buffer[:length])
		}
	}
}

func main() {
	flag.Parse()
	var devices []int
	for number := 1; number <= sites; number++ {
		devices = append(devices, openDevice(fmt.Sprint("site", number)))
	}
	fmt.Println("ready")
	for _, device := range devices {
		go route(device, devices)
	}
	select {}
}
