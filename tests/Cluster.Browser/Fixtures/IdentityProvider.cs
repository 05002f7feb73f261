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

/// <summary>An OpenIddict identity provider, and a dashboard that accepts its tokens as well as its own.</summary>
public sealed class IdentityProvider : IAsyncLifetime
{
    public const string Audience = "cluster-api";
    private const string Secret = "the-dashboards-secret";

    private static readonly Dictionary<string, string[]> Groups = new()
    {
        ["ada"] = ["staff", "data-team"],
        ["vic"] = ["staff"],
        ["eve"] = ["sales", "developer"],
        ["paths"] = ["/staff"],
        ["overage"] = [],
        ["strict"] = ["staff", "data-team"],
        ["nameless"] = ["staff"],
    };

    private readonly int _port = FreePorts.Take(1)[0];
    private readonly LaggingClock _clock = new();
    private WebApplication _app = null!;

    /// <summary>Browsers treat localhost as a different site from the dashboard's 127.0.0.1.</summary>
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
            server.SetUserInfoEndpointUris("userinfo");
            server.AddEventHandler<HandleUserInfoRequestContext>(on => on.UseInlineHandler(info =>
            {
                var name = info.Subject!["id-of-".Length..];
                info.Claims["preferred_username"] = name;
                info.Claims["groups"] = JsonSerializer.SerializeToElement(Groups[name]);
                return Require(info, name != "nameless");
            }));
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
                    token.SignIn(User(token.Request.ClientId!).SetResources((string)token.Request["api"]!));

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

    /// <summary>Requests an access token that is valid for an hour. Its issuer is the host of the request.</summary>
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

    /// <summary>Signs in as a browser does, and returns the page that the dashboard then shows.</summary>
    public async Task<string> SignInAsync(string user)
    {
        using var browser = new HttpClient();
        using var choice = await browser.GetAsync($"{Dashboard.Url}/sign-in/oidc");
        return await browser.GetStringAsync($"{choice.RequestMessage!.RequestUri!.AbsoluteUri}&user={user}");
    }

    /// <summary>The ID token of a sign-in to a client whose ID is the API's audience.</summary>
    public async Task<string> IdTokenAsync(string user)
    {
        var verifier = new string('v', 43);
        var client = $"client_id={Audience}&redirect_uri={Uri.EscapeDataString($"{Dashboard.Url}/signin-oidc")}";
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        using var redirect = await http.GetAsync($"{Authority}/authorize?{client}&response_type=code&scope=openid&nonce=n&user={user}"
            + $"&code_challenge={verifier}&code_challenge_method=plain");
        using var form = new StringContent(
            $"{redirect.Headers.Location!.Query[1..]}&{client}&grant_type=authorization_code&code_verifier={verifier}"
            + $"&client_secret={Secret}",
            null,
            "application/x-www-form-urlencoded");
        using var answer = await http.PostAsync($"{Authority}/token", form);
        return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id_token").GetString()!;
    }

    private static ValueTask Require(BaseValidatingContext request, bool isRight)
    {
        if (!isRight)
            request.Reject(OpenIddictConstants.Errors.InvalidClient);

        return default;
    }

    private static ClaimsPrincipal User(string name) => new ClaimsPrincipal(new ClaimsIdentity(
            [new("sub", $"id-of-{name}"), new("preferred_username", name), .. Groups[name].Select(group => new Claim("groups", group))],
            "test"))
        .SetClaim("_claim_names", name == "overage" ? """{"groups":"src1"}""" : null)
        .SetDestinations(claim => (name, claim.Type) is ("strict", _) or ("nameless", "preferred_username")
            ? [OpenIddictConstants.Destinations.AccessToken]
            : [OpenIddictConstants.Destinations.AccessToken, OpenIddictConstants.Destinations.IdentityToken]);

    private void Set(string key, string value) => Dashboard.Variables[$"Cluster__Dashboard__Oidc__{key}"] = value;

    private sealed class LaggingClock : TimeProvider
    {
        public TimeSpan Lag { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() - Lag;
    }
}
