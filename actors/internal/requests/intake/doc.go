// Package intake validates transfer requests before they are routed to the owning node. A new transfer must satisfy
// the access rules and its namespace's quota, its groups must accept it, and its destination must be unused or
// already contain the result.
package intake
