using Microsoft.AspNetCore.Authentication;

namespace Cluster.Dashboard.Access;

internal static class SignOutEndpoint
{
    /// <summary>
    /// Deletes the browser's cookie. It is a POST, so <see cref="SameOriginMiddleware"/> keeps other sites from signing a user out.
    /// page.js sees the fragment and reloads the browser's other tabs, whose live connections would otherwise stay signed in.
    /// </summary>
    public static void MapSignOut(this IEndpointRouteBuilder app) => app
        .MapPost(Urls.SignOut, async (HttpResponse response) =>
        {
            await response.HttpContext.SignOutAsync(AccessScheme.Cookie);
            response.Redirect($"{response.HttpContext.Request.PathBase}{Urls.SignIn}#signed-out");
        })
        .AllowAnonymous()
        .ExcludeFromDescription();
}
