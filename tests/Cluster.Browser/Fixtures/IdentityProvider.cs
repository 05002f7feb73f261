using System.Net.Http.Json;
using System.Security.Claims;
using System.Text.Json;
using Microsoft.AspNetCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenIddict.Abstractions;
using OpenIddict.Server.AspNetCore;
using static OpenIddict.Server.OpenIddictServerEvents;

namespace Cluster.Browser;

/// <summary>A provider of OpenID Connect, by OpenIddict, and a dashboard that trusts it besides its own tokens.</summary>
public sealed class IdentityProvider : IAsyncLifetime
{
    public const string Audience = "cluster-api";
    private const string Secret = "the-dashboards-secret";

    private static readonly Dictionary<string, string[]> Groups = new()
    {
        ["ada"] = ["staff", "data-team"],
        ["vic"] = ["staff"],
        ["eve"] = ["sales", "developer"],
    };

    private readonly int _port = AnotherDashboard.FreePort();
    private readonly LaggingClock _clock = new();
    private WebApplication _app = null!;

    /// <summary>For a browser, localhost is another site than the dashboard's 127.0.0.1.</summary>
    public string Authority => $"http://localhost:{_port}";

    public LoneDashboard Dashboard { get; } = new();

    public int SqlPort { get; } = FreePorts.Take(1)[0];

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{_port}");
        builder.Services.AddRouting().AddAuthentication();
        builder.Services.AddOpenIddict().AddServer(server =>
        {
            server.EnableDegradedMode().SetAuthorizationEndpointUris("authorize").SetTokenEndpointUris("token").RegisterScopes("profile");
            server.AllowAuthorizationCodeFlow().RequireProofKeyForCodeExchange().AllowClientCredentialsFlow();
            server.AddEphemeralEncryptionKey().AddEphemeralSigningKey().DisableAccessTokenEncryption();
            server.Configure(options => options.TimeProvider = _clock);
            server.UseAspNetCore().DisableTransportSecurityRequirement().EnableAuthorizationEndpointPassthrough();
            server.AddEventHandler<ValidateAuthorizationRequestContext>(on => on.UseInlineHandler(
                request => Require(request, request.RedirectUri == $"{Dashboard.Url}/signin-oidc")));
            server.AddEventHandler<ValidateTokenRequestContext>(on => on.UseInlineHandler(
                request => Require(request, request.Request.ClientSecret == Secret)));
            server.AddEventHandler<HandleTokenRequestContext>(on => on.UseInlineHandler(token =>
            {
                if (token.Request.IsClientCredentialsGrantType())
                {
                    token.SignIn(User(token.Request.ClientId!).SetResources((string)token.Request["api"]!));
                }

                return default;
            }));
        });
        _app = builder.Build();
        _app.UseAuthentication();
        _app.MapGet("/authorize", (HttpContext context, string? user) => user is null
            ? Results.Content(
                string.Concat(Groups.Keys.Select(name => $"<p><a href=\"{context.Request.QueryString}&user={name}\">{name}</a>")),
                "text/html")
            : Results.SignIn(
                User(user).SetScopes(context.GetOpenIddictServerRequest()!.GetScopes()),
                authenticationScheme: OpenIddictServerAspNetCoreDefaults.AuthenticationScheme));
        await _app.StartAsync();

        Set("Authority", Authority);
        Set("ClientId", "dashboard");
        Set("ClientSecret", Secret);
        Set("Audience", Audience);
        Set("RoleClaim", "groups");
        Set("Roles__viewer", "staff");
        Set("Roles__developer", "admins, data-team");
        Dashboard.Variables["Cluster__Dashboard__Postgres__Port"] = $"{SqlPort}";
        await Dashboard.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Dashboard.DisposeAsync();
        await _app.DisposeAsync();
    }

    /// <summary>An access token that lasts an hour. Its issuer is the host at which it was asked for.</summary>
    public async Task<string> TokenAsync(string user, string audience = Audience, string host = "localhost", int hoursAgo = 0)
    {
        _clock.Lag = TimeSpan.FromHours(hoursAgo);
        using var http = new HttpClient();
        using var form = new FormUrlEncodedContent(
            [new("grant_type", "client_credentials"), new("client_id", user), new("client_secret", Secret), new("api", audience)]);
        using var answer = await http.PostAsync($"http://{host}:{_port}/token", form);
        _clock.Lag = TimeSpan.Zero;
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("access_token").GetString()!;
    }

    private static ValueTask Require(BaseValidatingContext request, bool isRight)
    {
        if (!isRight)
        {
            request.Reject(OpenIddictConstants.Errors.InvalidClient);
        }

        return default;
    }

    private static ClaimsPrincipal User(string name) => new ClaimsPrincipal(new ClaimsIdentity(
            [new("sub", $"id-of-{name}"), new("preferred_username", name), .. Groups[name].Select(group => new Claim("groups", group))],
            "test"))
        .SetDestinations(_ => [OpenIddictConstants.Destinations.AccessToken, OpenIddictConstants.Destinations.IdentityToken]);

    private void Set(string key, string value) => Dashboard.Variables[$"Cluster__Dashboard__Oidc__{key}"] = value;

    private sealed class LaggingClock : TimeProvider
    {
        public TimeSpan Lag { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() - Lag;
    }
}
