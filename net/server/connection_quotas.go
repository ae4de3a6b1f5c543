package server

import (
	"context"
	"fmt"
	"maps"
	stdnet "net"
	"net/netip"
	"strings"
	"time"

	"barnabas/core/event"
	"barnabas/net/host"
)

// connectionQuotas holds the connection rates of the metadata, and the addresses of their host names.
type connectionQuotas struct {
	rates map[string]int // by IP address or host name; "" is the default
	hosts map[string]*quotaHost
}

type quotaHost struct {
	addresses []netip.Addr
	cancel    context.CancelFunc // ends the lookups
}

// quotaLookupInterval is the time between two lookups of a quota's host name.
const quotaLookupInterval = time.Minute

func parseQuotaAddress(name string) (address netip.Addr, ok bool) {
	address, err := netip.ParseAddr(strings.Trim(name, "[]"))
	return address, err == nil
}

// byAddress returns net.Limits.RatesPerIP. If several quotas name one address, the lowest applies.
func (q *connectionQuotas) byAddress() map[string]int {
	all := map[string]int{"": q.rates[""]}
	for name, rate := range q.rates {
		var addresses []netip.Addr
		if address, ok := parseQuotaAddress(name); ok {
			addresses = []netip.Addr{address}
		} else if name != "" {
			addresses = q.hosts[name].addresses
		}
		for _, address := range addresses {
			if ip := address.Unmap().String(); all[ip] == 0 || rate < all[ip] {
				all[ip] = rate
			}
		}
	}
	return all
}

// applyConnectionQuotas puts the quotas of IP addresses into effect before the event loop continues,
// and those of host names once they resolve.
func (s *Server) applyConnectionQuotas(ctx context.Context, rates map[string]int) {
	if maps.Equal(rates, s.quotas.rates) {
		return
	}
	hosts := make(map[string]*quotaHost)
	for name, h := range s.quotas.hosts {
		if rates[name] == 0 {
			h.cancel()
		} else {
			hosts[name] = h
		}
	}
	for name := range rates {
		if _, isAddress := parseQuotaAddress(name); !isAddress && name != "" && hosts[name] == nil {
			ctx, cancel := context.WithCancel(ctx)
			hosts[name] = &quotaHost{cancel: cancel}
			go s.watchQuotaHost(ctx, name, hosts[name])
		}
	}
	s.quotas = connectionQuotas{rates, hosts}
	s.applyLimits()
}

// watchQuotaHost resolves a host name until ctx ends. A failed lookup keeps the previous addresses.
func (s *Server) watchQuotaHost(ctx context.Context, name string, h *quotaHost) {
	for isFailing := false; ctx.Err() == nil; {
		addresses, err := stdnet.DefaultResolver.LookupNetIP(ctx, "ip", name)
		if err == nil {
			s.host.Post(host.Call(func() {
				h.addresses = addresses
				s.applyLimits()
			}), false)
		} else if !isFailing && ctx.Err() == nil {
			event.NetworkOverrideUnresolved.Logf(s.postedLog(), "%v",
				fmt.Errorf("connection quota: cannot resolve %.300q; correct it or use an IP address", name))
		}
		isFailing = err != nil
		select {
		case <-ctx.Done():
		case <-time.After(quotaLookupInterval):
		}
	}
}
