// Package intake checks what is asked of transfers before the router sends it to their owners. A new
// transfer must pass the access rules and the quota of its namespace, its groups must accept it, and
// its destination must be free or already hold its result.
package intake
