package rest

// Route describes a GET route for the OpenAPI document.
type Route struct {
	// Path may hold one field of the request in braces.
	Path string
	// Procedure is the method of the API that the route calls.
	Procedure string
}

// Routes returns the routes that call a method of the API.
func Routes() []Route {
	all := make([]Route, len(routes))
	for i, r := range routes {
		all[i] = Route{Path: r.path, Procedure: r.procedure}
	}
	return all
}
