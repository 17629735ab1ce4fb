// A replacement for MetalLB's speaker in the tests of a migration. It has no API client: nodes and addresses are
// flags. To other hosts it behaves like MetalLB: it is a hashicorp/memberlist member with MetalLB's configuration,
// uses the same election, and sends ARP with the same library.
package main

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"log"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/mdlayher/arp"
	"github.com/mdlayher/ethernet"
)

const (
	// MetalLB's values for the announcement of a new address.
	announceFor   = 5 * time.Second
	announceEvery = 1100 * time.Millisecond
	// MetalLB joins at the start, when the labels of its Node change, and every minute.
	joinEvery = time.Minute
)

type speaker struct {
	node   string
	list   *memberlist.Memberlist
	client *arp.Client
	mac    net.HardwareAddr
	vips   []netip.Addr

	mu sync.Mutex
	// Owned addresses, with the end of their announcements.
	owned map[netip.Addr]time.Time
}

// config returns the memberlist configuration of MetalLB's speaker.
func config(node, address, secrets string, legacyKey bool, events chan<- memberlist.NodeEvent) *memberlist.Config {
	secret, err := os.ReadFile(filepath.Join(secrets, "secretkey"))
	if err != nil {
		log.Fatal(err)
	}
	c := memberlist.DefaultLANConfig()
	c.Name, c.BindAddr, c.AdvertiseAddr = node, address, address
	hash := sha256.Sum256(secret)
	c.SecretKey = hash[:]
	if legacyKey {
		// The secret followed by the hash of no data, cut to the length of an AES-256 key.
		c.SecretKey = sha256.New().Sum(secret)[:32]
	}
	c.Events = &memberlist.ChannelEventDelegate{Ch: events}
	return c
}

// wins returns whether this node owns an address: the first member by sha256(node#ip).
func (s *speaker) wins(ip netip.Addr) bool {
	var names []string
	for _, member := range s.list.Members() {
		names = append(names, member.Name)
	}
	hash := func(name string) []byte {
		sum := sha256.Sum256([]byte(name + "#" + ip.String()))
		return sum[:]
	}
	slices.SortFunc(names, func(a, b string) int { return bytes.Compare(hash(a), hash(b)) })
	return len(names) > 0 && names[0] == s.node
}

func (s *speaker) elect() {
	for _, ip := range s.vips {
		wins := s.wins(ip)
		s.mu.Lock()
		end, owns := s.owned[ip]
		switch {
		case wins:
			// After each event of a member, MetalLB also announces the addresses that it has already.
			s.owned[ip] = time.Now().Add(announceFor)
			if time.Now().After(end) {
				log.Printf("announcing %v", ip)
				go s.announce(ip)
			}
		case owns:
			delete(s.owned, ip)
			log.Printf("withdrawing %v", ip)
		}
		s.mu.Unlock()
	}
}

func (s *speaker) owns(ip netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, owns := s.owned[ip]
	return owns
}

func (s *speaker) isAnnouncing(ip netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Before(s.owned[ip])
}

func (s *speaker) announce(ip netip.Addr) {
	for s.isAnnouncing(ip) {
		for _, operation := range []arp.Operation{arp.OperationRequest, arp.OperationReply} {
			packet, err := arp.NewPacket(operation, s.mac, ip, ethernet.Broadcast, ip)
			if err == nil {
				err = s.client.WriteTo(packet, ethernet.Broadcast)
			}
			if err != nil {
				log.Print(err)
			}
		}
		time.Sleep(announceEvery)
	}
}

// answer replies to ARP requests until the process ends, also during the leave.
func (s *speaker) answer() {
	for {
		packet, frame, err := s.client.Read()
		if err != nil {
			log.Fatal(err)
		}
		toUs := bytes.Equal(frame.Destination, ethernet.Broadcast) || bytes.Equal(frame.Destination, s.mac)
		if packet.Operation != arp.OperationRequest || !toUs || !s.owns(packet.TargetIP) {
			continue
		}
		if err := s.client.Reply(packet, s.mac, packet.TargetIP); err != nil {
			log.Print(err)
		}
	}
}

func (s *speaker) join(peers []string) {
	known := map[string]bool{}
	for _, member := range s.list.Members() {
		known[member.Addr.String()] = true
	}
	for _, peer := range peers {
		if known[peer] {
			continue
		}
		if _, err := s.list.Join([]string{peer}); err != nil {
			log.Print(err)
		}
	}
}

func main() {
	link := flag.String("interface", "eth0", "interface to answer on")
	vips := flag.String("vips", "", "addresses of Services, separated by commas")
	peers := flag.String("peers", "", "addresses of all nodes, separated by commas")
	legacyKey := flag.Bool("legacy-key", false, "derive the gossip key as MetalLB before 0.16.2")
	flag.Parse()

	ifi, err := net.InterfaceByName(*link)
	if err != nil {
		log.Fatal(err)
	}
	client, err := arp.Dial(ifi)
	if err != nil {
		log.Fatal(err)
	}
	events := make(chan memberlist.NodeEvent, 1024)
	node := os.Getenv("METALLB_NODE_NAME")
	secrets := os.Getenv("METALLB_ML_SECRET_KEY_PATH")
	list, err := memberlist.Create(config(node, os.Getenv("METALLB_ML_BIND_ADDR"), secrets, *legacyKey, events))
	if err != nil {
		log.Fatal(err)
	}
	s := &speaker{node: node, list: list, client: client, mac: ifi.HardwareAddr, owned: map[netip.Addr]time.Time{}}
	for vip := range strings.SplitSeq(*vips, ",") {
		s.vips = append(s.vips, netip.MustParseAddr(vip))
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT)
	s.join(strings.Split(*peers, ","))
	s.elect()
	go s.answer()
	joins := time.NewTicker(joinEvery)
	for {
		select {
		case <-events:
			s.elect()
		case <-joins.C:
			s.join(strings.Split(*peers, ","))
		case <-stop:
			if err := list.Leave(time.Second); err != nil {
				log.Print(err)
			}
			return
		}
	}
}
