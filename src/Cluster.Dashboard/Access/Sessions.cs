using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;

namespace Cluster.Dashboard.Access;

/// <summary>Gives each sign-in an ID, and ends the session with that ID on the server when its user signs out.</summary>
internal static class Sessions
{
    /// <summary>A cookie is never renewed, so that it cannot outlive the record of its sign-out.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Much longer than a cookie lives, because the clocks of dashboards and silos may differ.</summary>
    public static readonly TimeSpan SignOutRetention = 2 * Lifetime;

    private const string Key = "cluster-session";

    private const string OutageKey = "cluster-outage";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan OutageLifetime = TimeSpan.FromHours(1);

    public static async Task BeginAsync(AuthenticationProperties cookie, ISignOuts signOuts)
    {
        var session = Guid.NewGuid();
        cookie.Items[Key] = session.ToString();
        if (await signOuts.ContainsAsync(session) is null)
            cookie.Items[OutageKey] = "";
    }

    /// <summary>
    /// Whether a session counts although its sign-out cannot be ruled out. People must be able to see an outage, so one that began during
    /// an outage counts for a while: its user cannot sign out until the cluster is back.
    /// </summary>
    public static bool MayViewOutage(AuthenticateResult cookie, DateTimeOffset now) =>
        cookie.Properties!.Items.ContainsKey(OutageKey) && now - cookie.Properties.IssuedUtc < OutageLifetime;

    public static Guid? Of(AuthenticateResult cookie) => Guid.TryParse(cookie.Properties?.GetString(Key), out var session) ? session : null;

    /// <summary>Signs in the owner of a local cluster from the address that the AppHost or the CLI printed.</summary>
    public static void MapSignInLink(this IEndpointRouteBuilder app) => app
        .MapGet(Urls.SignInLink, async (HttpContext context, AccessUsers users, [FromQuery(Name = "t")] string? token) =>
        {
            var owner = users.FindOwner(token, AccessScheme.Cookie);
            if (owner is not null)
                await context.SignInAsync(AccessScheme.Cookie, owner, new AuthenticationProperties { IsPersistent = true });

            return Results.Redirect($"{context.Request.PathBase}{(owner is null ? Urls.SignIn : "/")}");
        })
        .AllowAnonymous()
        .ExcludeFromDescription();

    /// <summary>
    /// Ends the session and deletes its cookie. It is a POST, so <see cref="SameOriginMiddleware"/> keeps other sites from signing a user
    /// out. page.js sees the fragment and reloads the browser's other tabs.
    /// </summary>
    public static void MapSignOut(this IEndpointRouteBuilder app) => app
        .MapPost(Urls.SignOut, async (HttpContext context, ISignOuts signOuts) =>
        {
            if (Of(await context.AuthenticateAsync(AccessScheme.Cookie)) is { } session && !await signOuts.TryAddAsync(session))
            {
                return Results.Problem(
                    "You may still be signed in, because the cluster did not confirm the sign-out. Sign out again when it is reachable.",
                    statusCode: StatusCodes.Status503ServiceUnavailable);
            }

            await context.SignOutAsync(AccessScheme.Cookie);
            return Results.Redirect($"{context.Request.PathBase}{Urls.SignIn}#signed-out");
        })
        .AllowAnonymous()
        .ExcludeFromDescription();

    /// <summary>Aborts a session's long requests, such as a page's live connection, after its sign-out.</summary>
    public static void UseSignOuts(this IApplicationBuilder app) => app.Use(async (context, next) =>
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is not null
            || Of(await context.AuthenticateAsync(AccessScheme.Cookie)) is not { } session)
        {
            await next(context);
            return;
        }

        var signOuts = context.RequestServices.GetRequiredService<ISignOuts>();
        using var timer = new PeriodicTimer(CheckInterval, context.RequestServices.GetRequiredService<TimeProvider>());
        var request = next(context);
        while (await Task.WhenAny(request, timer.WaitForNextTickAsync().AsTask()) != request)
        {
            if (await signOuts.ContainsAsync(session) == true)
                context.Abort();
        }

        await request;
    });
}
