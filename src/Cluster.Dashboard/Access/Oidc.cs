using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Cluster.Dashboard.Access;

/// <summary>Sign-in and bearer tokens by OpenID Connect. ASP.NET Core checks the tokens.</summary>
internal static partial class Oidc
{
    /// <summary>The scheme for signing in at the provider, which sets the dashboard's own cookie.</summary>
    public const string SignIn = "Cluster.Oidc";

    /// <summary>The provider's access tokens.</summary>
    public const string Bearer = "Cluster.Jwt";

    /// <summary>The value of the sign-in page's parameter <c>failed</c> for a user without a role.</summary>
    public const string NoRole = "role";

    private const string EntraVersion = "With Microsoft Entra, set requestedAccessTokenVersion to 2 in the API's app registration.";

    /// <summary>Roles are not refreshed from the provider, so a revoked role can last this long.</summary>
    private static readonly TimeSpan SignInLifetime = TimeSpan.FromHours(8);

    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    public static void AddOidc(this AuthenticationBuilder authentication, OidcOptions settings)
    {
        // OidcOptions.Problems allows http on loopback only.
        if (!string.IsNullOrEmpty(settings.Audience))
        {
            authentication.AddJwtBearer(Bearer, jwt =>
            {
                (jwt.Authority, jwt.Audience, jwt.MapInboundClaims) = (settings.Authority, settings.Audience, false);
                jwt.RequireHttpsMetadata = IsHttps(settings);
                jwt.TokenValidationParameters.ClockSkew = ClockSkew;
                jwt.Events = new JwtBearerEvents { OnTokenValidated = RefuseIdToken };
            });
        }

        if (!string.IsNullOrEmpty(settings.ClientId))
        {
            authentication.AddOpenIdConnect(SignIn, oidc => Configure(oidc, settings));
            authentication.Services.AddTransient<OpenIdConnectHandler, UserInfoHandler>();
        }
    }

    /// <summary>Redirects to the provider. It is a GET, because the content security policy keeps forms on this site.</summary>
    public static void MapOidcSignIn(this IEndpointRouteBuilder app) => app
        .MapGet(Urls.ProviderSignIn, async (HttpContext context, AccessUsers users, string? returnUrl) =>
        {
            if (!users.HasProviderSignIn)
            {
                context.Response.Redirect($"{context.Request.PathBase}{Urls.SignIn}");
                return;
            }

            try
            {
                var back = $"{context.Request.PathBase}{Urls.Local(returnUrl)}";
                await context.ChallengeAsync(SignIn, new AuthenticationProperties { RedirectUri = back });
            }
            catch (Exception e) when (e is InvalidOperationException or OpenIdConnectProtocolException or HttpRequestException)
            {
                // The provider's configuration could not be read, or it refused a pushed authorization request.
                Fail(context, e);
            }
        })
        .AllowAnonymous()
        .ExcludeFromDescription();

    /// <summary>Explains to the caller why a bearer token was rejected.</summary>
    public static string Explain(Exception? failure) => failure switch
    {
        SecurityTokenExpiredException => "The bearer token has expired. Get a new one from the provider.",
        SecurityTokenInvalidAudienceException =>
            $"The bearer token has an audience other than {OidcOptions.Section}:Audience. {EntraVersion}",
        SecurityTokenInvalidIssuerException => $"The bearer token has an issuer other than {OidcOptions.Section}:Authority. {EntraVersion}",
        SecurityTokenInvalidTypeException => "The bearer token is an ID token. Send the access token instead.",
        _ => $"The bearer token is not a user's, nor a JWT that {OidcOptions.Section}:Authority has signed, "
            + "or the dashboard cannot reach that provider. The dashboard's log has details.",
    };

    /// <summary>Says what the provider sent in place of a value that grants a role.</summary>
    public static string ExplainNoRole(ClaimsPrincipal claims, string roleClaim)
    {
        if (claims.FindAll(roleClaim).Select(claim => claim.Value).Distinct().ToList() is [_, ..] values)
            return $"The claim '{roleClaim}' has the values {string.Join(", ", values)}. None of them is in {OidcOptions.Section}:Roles.";

        return claims.FindFirstValue("_claim_names")?.Contains($"\"{roleClaim}\"", StringComparison.Ordinal) == true
            || (roleClaim == "groups" && claims.FindFirst("hasgroups") is not null)
            ? $"The provider left out the claim '{roleClaim}', as it does for a user with too many groups. "
                + "Use app roles, or have it send only the groups that are assigned to this application."
            : $"The provider sent no claim '{roleClaim}', only {string.Join(", ", claims.Claims.Select(claim => claim.Type).Distinct())}. "
                + $"Add the claim at the provider, or change {OidcOptions.Section}:RoleClaim.";
    }

    /// <summary>
    /// An ID token has the API's audience if the client and the API share a registration. Some providers copy the nonce to access tokens,
    /// which then differ by their scopes.
    /// </summary>
    private static Task RefuseIdToken(ResultContext<JwtBearerOptions> token)
    {
        if (token.Principal!.FindFirst("nonce") is not null && !token.Principal.HasClaim(claim => claim.Type is "scope" or "scp"))
            token.Fail(new SecurityTokenInvalidTypeException("The token has a nonce and no scope."));

        return Task.CompletedTask;
    }

    private static bool IsHttps(OidcOptions settings) =>
        settings.Authority?.StartsWith("https:", StringComparison.OrdinalIgnoreCase) == true;

    private static void Configure(OpenIdConnectOptions oidc, OidcOptions settings)
    {
        (oidc.Authority, oidc.ClientId, oidc.ClientSecret) = (settings.Authority, settings.ClientId, settings.ClientSecret);
        (oidc.SignInScheme, oidc.MapInboundClaims, oidc.RequireHttpsMetadata) = (AccessScheme.Cookie, false, IsHttps(settings));
        oidc.TokenValidationParameters.ClockSkew = ClockSkew;
        oidc.GetClaimsFromUserInfoEndpoint = true;
        oidc.ClaimActions.Clear();
        oidc.ClaimActions.MapJsonKey(settings.NameClaim, settings.NameClaim);
        oidc.ClaimActions.MapJsonKey(settings.RoleClaim, settings.RoleClaim);
        oidc.Scope.Clear();
        foreach (var scope in $"openid {settings.Scopes}".Split(' ', StringSplitOptions.RemoveEmptyEntries))
            oidc.Scope.Add(scope);

        // The browser comes back with a GET: SameOriginMiddleware refuses a POST from another site.
        (oidc.ResponseType, oidc.ResponseMode) = (OpenIdConnectResponseType.Code, OpenIdConnectResponseMode.Query);
        foreach (var cookie in new[] { oidc.CorrelationCookie, oidc.NonceCookie })
            (cookie.SameSite, cookie.SecurePolicy) = (SameSiteMode.Lax, CookieSecurePolicy.SameAsRequest);

        // The dashboard does not sign users out at the provider, and other sites cannot sign them out here.
        oidc.RemoteSignOutPath = oidc.SignedOutCallbackPath = PathString.Empty;
        oidc.Events.OnTicketReceived = ticket =>
        {
            var services = ticket.HttpContext.RequestServices;
            ticket.Principal = services.GetRequiredService<AccessUsers>().OfProvider(ticket.Principal!, AccessScheme.Cookie);
            ticket.Properties!.ExpiresUtc = services.GetRequiredService<TimeProvider>().GetUtcNow() + SignInLifetime;
            (ticket.Properties.IsPersistent, ticket.Properties.AllowRefresh) = (true, false);
            if (!ticket.Principal.IsInRole(AccessRoles.Viewer))
            {
                var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(Oidc));
                LogNoRole(logger, ticket.Principal.Identity!.Name, AccessUsers.WhyNoRole(ticket.Principal));
                ticket.Response.Redirect($"{ticket.Request.PathBase}{Urls.SignIn}?failed={NoRole}");
                ticket.HandleResponse();
            }

            return Task.CompletedTask;
        };
        oidc.Events.OnRemoteFailure = remote =>
        {
            Fail(remote.HttpContext, remote.Failure);
            remote.HandleResponse();
            return Task.CompletedTask;
        };
    }

    private static void Fail(HttpContext context, Exception? failure)
    {
        LogFailed(context.RequestServices.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(Oidc)), failure);
        context.Response.Redirect($"{context.Request.PathBase}{Urls.SignIn}?failed=provider");
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{User} has no role and cannot sign in. {Reason}")]
    private static partial void LogNoRole(ILogger logger, string? user, string? reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A sign-in by OpenID Connect failed.")]
    private static partial void LogFailed(ILogger logger, Exception? failure);
}
