using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Npgsql;

namespace Cluster.Browser;

/// <summary>There is no cluster: a call that the roles allow gets 503.</summary>
public sealed class OidcTests(IdentityProvider provider, Chromium chromium) : IClassFixture<IdentityProvider>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("ada", "GET", "/api/health", HttpStatusCode.OK)]
    [InlineData("ada", "POST", "/api/locks/x/acquire", HttpStatusCode.ServiceUnavailable)]
    [InlineData("ada", "POST", "/api/locks/x/break", HttpStatusCode.Forbidden)]
    [InlineData("vic", "GET", "/metrics", HttpStatusCode.OK)]
    [InlineData("vic", "POST", "/api/locks/x/acquire", HttpStatusCode.Forbidden)]
    [InlineData("eve", "GET", "/api/health", HttpStatusCode.Forbidden)]
    [InlineData("eve", "GET", "/metrics", HttpStatusCode.Forbidden)]
    [InlineData("eve", "GET", "/registers", HttpStatusCode.Forbidden)]
    [InlineData("eve", "GET", "/orleans", HttpStatusCode.Forbidden)]
    [InlineData("eve", "POST", "/api/locks/x/acquire", HttpStatusCode.Forbidden)]
    public async Task BearerToken_MayDoWhatItsGroupsAllow(string user, string method, string path, HttpStatusCode status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), path) { Content = JsonContent.Create(new { }) };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", await provider.TokenAsync(user));

        Assert.Equal(status, (await provider.Dashboard.Http.SendAsync(request, Cancel)).StatusCode);
    }

    /// <summary>An authorized client connects, and its first query fails with 55000.</summary>
    [Theory]
    [InlineData("ada", 0, "55000")]
    [InlineData("ada", 2, "28P01")]
    [InlineData("vic", 0, "42501")]
    public async Task BearerToken_AsAPostgresPassword_FollowsTheSameRule(string user, int hoursAgo, string state)
    {
        await using var connection = new NpgsqlConnection($"Host=127.0.0.1;Port={provider.SqlPort};Username=any;Timeout=120;"
            + "Database=cluster;"
            + $"GSS Encryption Mode=Disable;Password={await provider.TokenAsync(user, hoursAgo: hoursAgo)}");

        Assert.Equal(state, (await Assert.ThrowsAsync<PostgresException>(() => connection.OpenAsync(Cancel))).SqlState);
    }

    [Fact]
    public async Task BearerToken_ThatIsNotValid_IsRefusedWithItsCause()
    {
        await RefusedAsync(await provider.TokenAsync("ada", audience: "billing"), "an audience other than");
        await RefusedAsync(await provider.TokenAsync("ada", host: "127.0.0.1"), "requestedAccessTokenVersion");
        await RefusedAsync(await provider.TokenAsync("ada", hoursAgo: 2), "has expired");
        var (ada, vic) = ((await provider.TokenAsync("ada")).Split('.'), (await provider.TokenAsync("vic")).Split('.'));
        await RefusedAsync($"{ada[0]}.{ada[1]}.{vic[2]}", "has signed");
        await RefusedAsync("no-token-of-anybody", "is not a user's");
        (await provider.Dashboard.GetAsync("/api/health", LoneDashboard.ViewersToken)).EnsureSuccessStatusCode();

        async Task RefusedAsync(string token, string cause)
        {
            using var answer = await provider.Dashboard.GetAsync("/api/health", token);
            Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
            var problem = await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel);
            Assert.Contains(cause, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task IdToken_AsABearerToken_IsRefused()
    {
        using var answer = await provider.Dashboard.GetAsync("/api/health", await provider.IdTokenAsync("ada"));

        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Contains("is an ID token", await answer.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
    }

    /// <summary>The name and groups of user "strict" are only in UserInfo. UserInfo rejects the token of user "nameless".</summary>
    [Theory]
    [InlineData("strict", ">strict</strong>")]
    [InlineData("nameless", ">id-of-nameless</strong>")]
    public async Task SignIn_WithAnIncompleteIdToken_AddsWhatUserInfoHas(string user, string shown) =>
        Assert.Contains(shown, await provider.SignInAsync(user), StringComparison.Ordinal);

    [Theory]
    [InlineData("paths", "has the values /staff")]
    [InlineData("overage", "too many groups")]
    public async Task User_WithoutARole_HasTheCauseInTheLogAndInTheApiResponse(string user, string cause)
    {
        using var answer = await provider.Dashboard.GetAsync("/api/health", await provider.TokenAsync(user));
        Assert.Contains(cause, await answer.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);

        Assert.Contains("has no role", await provider.SignInAsync(user), StringComparison.Ordinal);
        await Polling.UntilAsync(
            () => Task.FromResult(provider.Dashboard.Log), log => log.Contains(cause, StringComparison.Ordinal), cause);
    }

    [LongestFact]
    public async Task Dashboard_WithOnlyAProviderThatCannotBeRead_RejectsEveryone()
    {
        await using var own = new LoneDashboard();
        own.Variables["Cluster__Dashboard__Oidc__Authority"] = $"{provider.Authority}/nowhere";
        own.Variables["Cluster__Dashboard__Oidc__ClientId"] = "dashboard";
        own.Variables["Cluster__Dashboard__Oidc__Audience"] = IdentityProvider.Audience;
        await own.StartAsync(null);

        Assert.Equal(HttpStatusCode.Unauthorized, (await own.Http.GetAsync("/api/health", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await own.GetAsync("/api/health", await provider.TokenAsync("ada"))).StatusCode);
        var page = await own.Http.GetStringAsync("/sign-in/oidc", Cancel);
        Assert.Contains("The sign-in at your provider failed", page, StringComparison.Ordinal);
        Assert.DoesNotContain("type=\"password\"", page, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Dashboard_WithWrongSettings_NamesEachAndDoesNotStart()
    {
        await using var own = new LoneDashboard();
        own.Variables["Cluster__Dashboard__Oidc__Authority"] = "ftp://127.0.0.1";
        own.Variables["Cluster__Dashboard__Oidc__Roles__admin"] = "staff";

        var ended = await Assert.ThrowsAsync<InvalidOperationException>(async () => await own.StartAsync(null));

        Assert.All(
            ["Oidc:Authority is 'ftp://127.0.0.1'", "needs ClientId", "Oidc:Roles has 'admin'"],
            problem => Assert.Contains(problem, ended.Message, StringComparison.Ordinal));
    }

    [LongFact]
    public async Task SignIn_RefusesAUserWithoutARole_AndLeadsOneWithARoleToThePageAskedFor()
    {
        await using var tab = await chromium.OpenAsync(provider.Dashboard.Url);
        await tab.Page.GotoAsync("/registers");
        await tab.ShootAsync("sign-in-oidc-1280");

        await SignInAsync("eve");
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("has no role");
        await tab.Page.GotoAsync("/registers");
        await SignInAsync("ada");
        await Expect(tab.Page).ToHaveURLAsync("/registers");
        await Expect(tab.Page.GetByLabel("Signed in").First).ToContainTextAsync(new Regex(@"ada\s*developer"));

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Link, new() { Name = "single sign-on" })).ToBeVisibleAsync();

        await using var phone = await chromium.OpenAsync(provider.Dashboard.Url, 390, 844, ColorScheme.Dark);
        await phone.Page.GotoAsync("/signin-oidc?code=old&state=of-another-dashboard");
        await Expect(phone.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("failed");
        await phone.ShootAsync("sign-in-oidc-390");

        async Task SignInAsync(string user)
        {
            await tab.Page.GetByRole(AriaRole.Link, new() { Name = "single sign-on" }).ClickAsync();
            await tab.Page.GetByRole(AriaRole.Link, new() { Name = user, Exact = true }).ClickAsync();
        }
    }
}
