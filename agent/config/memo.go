package config

// memo caches the results of a lookup, including errors. The zero value is empty.
type memo[K comparable, V any] map[K]memoResult[V]

type memoResult[V any] struct {
	value V
	err   error
}

func (m *memo[K, V]) get(key K, lookup func(K) (V, error)) (V, error) {
	if *m == nil {
		*m = memo[K, V]{}
	}
	r, ok := (*m)[key]
	if !ok {
		r.value, r.err = lookup(key)
		(*m)[key] = r
	}
	return r.value, r.err
}
