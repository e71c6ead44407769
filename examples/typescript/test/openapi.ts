// This file is only compiled. It checks that openapi-fetch gives the JSON type to each GET route that has one.
import createClient from 'openapi-fetch'
import type { paths } from '../gen/openapi.ts'

type MediaTypes<Path> = Path extends { get: { responses: { 200: { content: infer Content } } } } ? keyof Content : never

// openapi-fetch returns the union of all media types of a response, so JSON must be the only one.
type BesideJSON<Path> =
  'application/json' extends MediaTypes<Path> ? Exclude<MediaTypes<Path>, 'application/json'> : never
type MustBeNever<T extends never> = T
export type OtherMediaTypes = MustBeNever<{ [Route in keyof paths]: BesideJSON<paths[Route]> }[keyof paths]>

export async function readRoutesThatCanBeWatched(id: string) {
  const client = createClient<paths>()
  return [
    (await client.GET('/v1/summary')).data?.downloadRate,
    (await client.GET('/v1/transfers', { params: { query: { pageSize: 10 } } })).data?.transfers,
    (await client.GET('/v1/transfers/{id}', { params: { path: { id } } })).data?.progress,
    (await client.GET('/v1/completions/{id}', { params: { path: { id } } })).data?.members,
    (await client.GET('/v1/syncs/{name}', { params: { path: { name: id } } })).data?.template,
  ]
}
