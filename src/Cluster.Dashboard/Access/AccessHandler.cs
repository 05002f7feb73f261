using System.Net;
using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

/// <summary>
/// Authenticates each request. If there are tokens, a provider or a cluster's secret, a request needs a bearer token or a sign-in cookie.
/// Otherwise it must come from this machine and have a local Host header. This keeps a web page from reaching the dashboard by resolving
/// its own name to 127.0.0.1 (DNS rebinding).
/// </summary>
internal sealed class AccessHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logger, UrlEncoder encoder, AccessUsers users, ISignOuts signOuts)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
{
    private const string Bearer = "Bearer ";

    /// <summary>ASP.NET Core replaces an <c>X-Forwarded-</c> header that it has applied with an <c>X-Original-</c> header.</summary>
    private static readonly string[] ProxyHeaders = ["Forwarded", "X-Forwarded-", "X-Original-", "X-Real-IP"];

    private string TokenSource => users.SecretSource
        ?? (users.HasSecret ? "the cluster's secret (CLUSTER_TOKEN in 'cluster env')" : "the token of Cluster:Dashboard:Token");

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (users.IsOpen)
        {
            return IsFromThisMachine() && !IsForwarded()
                ? Granted(AccessUsers.OfThisMachine(Scheme.Name))
                : AuthenticateResult.NoResult();
        }

        if (Request.Headers.Authorization.ToString() is var header && header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            if (users.Find(header[Bearer.Length..].Trim(), Scheme.Name) is { } user)
                return Granted(user);

            if (!users.TakesProviderTokens)
                return AuthenticateResult.Fail($"The token is neither {TokenSource} nor a user's token.");

            var jwt = await Context.AuthenticateAsync(Oidc.Bearer);
            return jwt.Succeeded
                ? Granted(users.OfProvider(jwt.Principal, Scheme.Name))
                : AuthenticateResult.Fail(Oidc.Explain(jwt.Failure));
        }

        // Style sheets and scripts are public, and must not wait for the cluster.
        var isAsset = Context.GetEndpoint()?.Metadata.GetMetadata<StaticAssetDescriptor>() is not null;
        return isAsset ? AuthenticateResult.NoResult() : await AuthenticateSessionAsync();
    }

    protected override async Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        if (users.IsOpen)
        {
            await RefuseAsync(
                StatusCodes.Status403Forbidden,
                "Without a token this dashboard answers only requests from its own machine, addressed to localhost and not forwarded. "
                + "To use it from elsewhere, set Cluster:Dashboard:Token (environment: Cluster__Dashboard__Token) and restart it.");
        }
        else if (HttpMethods.IsGet(Request.Method) && Request.GetTypedHeaders().Accept.Any(type => type.MediaType == "text/html"))
        {
            Response.Redirect($"{Request.PathBase}{Urls.SignIn}?returnUrl={Uri.EscapeDataString(Request.Path + Request.QueryString)}");
        }
        else
        {
            Response.Headers.WWWAuthenticate = "Bearer";
            var detail = users.TakesProviderTokens
                ? (await HandleAuthenticateOnceSafeAsync()).Failure?.Message
                    ?? $"Send an access token of {OidcOptions.Section}:Authority, or a user's token: Authorization: Bearer <token>."
                : $"Send {TokenSource}: Authorization: Bearer <token>.";
            await RefuseAsync(StatusCodes.Status401Unauthorized, detail);
        }
    }

    protected override Task HandleForbiddenAsync(AuthenticationProperties properties)
    {
        var roles = Context.GetEndpoint()?.Metadata.OfType<IAuthorizeData>().Select(needed => needed.Roles)
            .LastOrDefault(needed => needed is not null);
        var name = Context.User.Identity?.Name;
        var remedy = AccessUsers.WhyNoRole(Context.User) ?? (AccessUsers.IsOfProvider(Context.User)
            ? $"Roles come from the provider, by {OidcOptions.Section}:RoleClaim and Roles."
            : $"Roles are set in {AccessOptions.Section}:Users:{name}:Roles.");
        var role = roles?.Replace(",", " or ", StringComparison.Ordinal) ?? AccessRoles.Viewer;
        return RefuseAsync(StatusCodes.Status403Forbidden, $"This requires the role {role}, which {name} does not have. {remedy}");
    }

    private async Task<AuthenticateResult> AuthenticateSessionAsync()
    {
        var cookie = await Context.AuthenticateAsync(AccessScheme.Cookie);
        if (Sessions.Of(cookie) is not { } session || users.Find(cookie.Principal!, Scheme.Name) is not { } user)
            return AuthenticateResult.NoResult();

        return await signOuts.ContainsAsync(session) switch
        {
            false => Granted(user),
            null when Sessions.MayViewOutage(cookie, TimeProvider.GetUtcNow()) => Granted(AccessUsers.Unconfirmed(user)),
            _ => AuthenticateResult.NoResult(),
        };
    }

    private Task RefuseAsync(int status, string detail) => Results.Problem(detail, statusCode: status).ExecuteAsync(Context);

    /// <summary>A Unix socket has no IP address, so any address came from a header, and no original one was recorded.</summary>
    private bool IsForwarded() =>
        Context.Features.Get<IConnectionSocketFeature>() is { Socket.LocalEndPoint: not IPEndPoint }
        || Request.Headers.Keys.Any(name => ProxyHeaders.Any(start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase)));

    private bool IsFromThisMachine() =>
        Context.Connection.RemoteIpAddress is { } address
        && IPAddress.IsLoopback(address)
        && Request.Host.Host is var host
        && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host.Trim('[', ']'), out var named) && IPAddress.IsLoopback(named)));

    private AuthenticateResult Granted(ClaimsPrincipal user) => AuthenticateResult.Success(new AuthenticationTicket(user, Scheme.Name));
}
