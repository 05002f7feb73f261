using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Cluster.Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Tests the page and the HTTP API for locks. Separate processes hold the locks.</summary>
[Collection(ClusterCollection.Name)]
public sealed class LocksTests(RunningCluster cluster, Chromium chromium) : IAsyncLifetime
{
    private readonly List<ProgramRun> _users = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Holds locks with a POSIX command.");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var user in _users)
            await user.DisposeAsync();
    }

    [LongestFact]
    public async Task Page_OfLocksHeldAndWaitedFor_ShowsThemAndBreaksOne()
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var locks = host.Services.GetRequiredService<ClusterClient>().Locks;
        var gpu = await locks.Semaphore("gpu", 4).AcquireAsync(permits: 2, cancellationToken: Cancel);
        var holder = (await Task.WhenAll(HoldAsync("orders/42"), HoldAsync("catalogue", "--shared")))[0];
        await Task.WhenAll(WaitForAsync("orders/42", 1), WaitForAsync("catalogue", 1));
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/locks");

        await Expect(tab.Page.Locator("[data-lock='orders/42']")).ToContainTextAsync("exclusive");
        await Expect(tab.Page.Locator("[data-lock='catalogue']")).ToContainTextAsync("shared");
        await Expect(tab.Page.Locator("[data-lock='gpu']")).ToContainTextAsync("2 permits");
        await Expect(tab.Page.Locator(".wait-for .wait")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator(".wait-for .client.holds")).ToHaveCountAsync(2);
        await Expect(tab.Page.GetByRole(AriaRole.Img, new() { NameRegex = new("Handoffs: now ") })).ToBeVisibleAsync();
        await tab.ShootBothWidthsAsync("locks-used");

        await FilterAsync(tab);
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "orders/42" }).ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "orders/42", Level = 1 })).ToBeVisibleAsync();
        await Expect(tab.Page.Locator(".queue li")).ToHaveCountAsync(1);
        await tab.ShootBothWidthsAsync("lock");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Break" }).ClickAsync();
        var question = tab.Page.GetByRole(AriaRole.Dialog);
        var yes = question.GetByRole(AriaRole.Button, new() { Name = "Break", Exact = true });
        await Expect(yes).ToBeDisabledAsync();
        await question.GetByLabel("Reason").FillAsync("it hangs, says a test");
        await tab.ShootAsync("lock-break", fullPage: false);
        await yes.ClickAsync();

        await Expect(tab.Page.Locator(".breaks")).ToContainTextAsync("it hangs, says a test");
        await Expect(tab.Page.Locator(".queue li")).ToHaveCountAsync(0);
        Assert.True(await holder.HasEndedAsync());
        Assert.Contains("was lost", holder.Output, StringComparison.Ordinal);
        await tab.NavigateAsync("/locks", "Locks");
        await Expect(tab.Page.Locator(".breaks")).ToContainTextAsync("orders/42");
        await Expect(tab.Page.Locator(".wait-for .wait")).ToHaveCountAsync(1);
        await tab.ShootAsync("locks-broken");
        await gpu.DisposeAsync();
        await host.StopAsync(Cancel);
    }

    [LongestFact]
    public async Task Page_OfMoreLocksThanItLists_SaysSo_AndFindsTheLastOfThem()
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var locks = host.Services.GetRequiredService<ClusterClient>().Locks;
        var held = new LockHandle?[1100];
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/locks");

        await ExpectAsync(1, tab.Page.GetByText("Showing the first 1,000; there may be more").CountAsync);
        await tab.Page.GetByLabel("Name, process or owner").FillAsync("Y/1099");
        await ExpectAsync(1, tab.Page.Locator("[data-lock='many/1099']:only-child").CountAsync);
        await tab.Page.GetByLabel("Name, process or owner").FillAsync("many/");
        await ExpectAsync(1, tab.Page.GetByText("Showing the first 1,000 of 1,100").CountAsync);
        const string Search = "api/locks?search=NY%2F10&semaphore=false&contended=false";
        await ExpectAsync(100, async () => (await cluster.Http.GetFromJsonAsync<JsonElement>(Search, Cancel)).GetArrayLength());
        await host.StopAsync(Cancel);

        // On a busy machine, a lease can expire before it is renewed. Each poll first acquires the locks that are not held.
        Task ExpectAsync(int expected, Func<Task<int>> count) => Polling.UntilAsync(
            async () =>
            {
                await Task.WhenAll(Enumerable.Range(0, held.Length).Where(i => held[i] is not { IsHeld: true }).Select(AcquireAsync));
                return await count();
            },
            actual => actual == expected,
            $"a count of {expected}");

        async Task AcquireAsync(int i)
        {
            if (held[i] is { } lost)
                await lost.DisposeAsync();
            held[i] = await locks.AcquireAsync($"many/{i:0000}", Cancel);
        }
    }

    [Fact]
    public async Task Api_OfALock_ListsDescribesAndBreaksIt()
    {
        await cluster.HealthyAsync();
        await HoldAsync("api/1 %2F");
        await WaitForAsync("api/1 %2F", 1);

        var listed = await cluster.Http.GetFromJsonAsync<JsonElement>("api/locks?prefix=api%2F", Cancel);
        var url = $"api/locks/{Uri.EscapeDataString("api/1 %2F")}";
        var one = await cluster.Http.GetFromJsonAsync<JsonElement>(url, Cancel);
        var without = await cluster.Http.PostAsJsonAsync($"{url}/break", new { reason = " " }, Cancel);
        var outdated = await PostIfMatchAsync($"{url}/break", "another");
        var unread = await PostIfMatchAsync("api/jobs/any/cancel", "another");
        var broken = await PostIfMatchAsync($"{url}/break", one.GetProperty("eTag").GetString());
        var breaks = await cluster.Http.GetFromJsonAsync<JsonElement>("api/locks/breaks", Cancel);

        Assert.Equal("api/1 %2F", Assert.Single(listed.EnumerateArray()).GetProperty("name").GetString());
        var holder = Assert.Single(one.GetProperty("holders").EnumerateArray());
        Assert.Equal("Exclusive", holder.GetProperty("mode").GetString());
        Assert.True(long.Parse(holder.GetProperty("fencingToken").GetString()!, System.Globalization.CultureInfo.InvariantCulture) > 0);
        Assert.Equal(1, Assert.Single(one.GetProperty("waiters").EnumerateArray()).GetProperty("position").GetInt32());
        Assert.Contains("reason is empty", await DetailAsync(without, HttpStatusCode.BadRequest), StringComparison.Ordinal);
        Assert.Contains("has changed", await DetailAsync(outdated, HttpStatusCode.PreconditionFailed), StringComparison.Ordinal);
        Assert.Contains("takes no If-Match", await DetailAsync(unread, HttpStatusCode.BadRequest), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, broken.StatusCode);
        var record = Assert.Single(breaks.EnumerateArray(), b => b.GetProperty("name").GetString() == "api/1 %2F");
        Assert.Equal("me", record.GetProperty("by").GetString());
        Assert.Equal(holder.GetProperty("fencingToken").GetString(), record.GetProperty("through").GetString());

        async Task<HttpResponseMessage> PostIfMatchAsync(string path, string? eTag)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, path);
            request.Content = JsonContent.Create(new { reason = "says a test", by = "me" });
            request.Headers.IfMatch.ParseAdd($"\"{eTag}\"");
            return await cluster.Http.SendAsync(request, Cancel);
        }
    }

    [LongestFact]
    public async Task Users_WithRoles_DoWhatTheirRolesAllow_AndAreNamedInTheAuditTrail()
    {
        const string viewers = "the-token-of-a-viewer";
        const string operators = "the-token-of-an-operator";
        await cluster.HealthyAsync();
        await HoldAsync("roles");
        await using var dashboard = await cluster.AnotherDashboardAsync(
            new()
            {
                ["Cluster__Dashboard__Users__vera__Token"] = viewers,
                ["Cluster__Dashboard__Users__otto__Token"] = operators,
                ["Cluster__Dashboard__Users__otto__Roles"] = "operator",
            },
            viewers);
        using var viewer = dashboard.Client(viewers);
        using var @operator = dashboard.Client(operators);
        var request = new { reason = "says a test", by = "me" };

        Assert.Equal(HttpStatusCode.OK, (await viewer.GetAsync("api/locks/roles", Cancel)).StatusCode);
        Assert.Contains(
            "requires the role operator, which vera does not have",
            await DetailAsync(await viewer.PostAsJsonAsync("api/locks/roles/break", request, Cancel), HttpStatusCode.Forbidden),
            StringComparison.Ordinal);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await @operator.PostAsJsonAsync("api/jobs/wordcount", new { paths = new[] { "/none" } }, Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await @operator.PostAsync("api/streams/none/skip", null, Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await @operator.PostAsync("api/streams/none/rewind", null, Cancel)).StatusCode);

        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.Page.GotoAsync("/locks?name=roles");
        await tab.Page.GetByLabel("Token").FillAsync(viewers);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(tab.Page.GetByText("Held", new() { Exact = true })).ToBeVisibleAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Break" })).ToHaveCountAsync(0);
        await tab.GoAsync("/jobs/new");
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Access denied" })).ToBeVisibleAsync();
        await tab.ShootAsync("access-denied");
        await tab.NavigateAsync("/learning", "Learning");
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Models" })).ToBeVisibleAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Train a model" })).ToHaveCountAsync(0);

        var broken = await (await @operator.PostAsJsonAsync("api/locks/roles/break", request, Cancel)).Content
            .ReadFromJsonAsync<JsonElement>(Cancel);
        Assert.Equal("otto, for me", broken.GetProperty("by").GetString());
    }

    [Fact]
    public async Task Api_AskedForWhatIsWrong_SaysWhatWouldBeRight()
    {
        Assert.Contains(
            "free has no holder",
            await DetailAsync(await cluster.Http.GetAsync("api/locks/free", Cancel), HttpStatusCode.NotFound),
            StringComparison.Ordinal);
        Assert.Contains(
            "from 1 to 10000",
            await DetailAsync(await cluster.Http.GetAsync("api/locks?limit=0", Cancel), HttpStatusCode.BadRequest),
            StringComparison.Ordinal);
        Assert.Contains(
            "512",
            await DetailAsync(await cluster.Http.GetAsync($"api/locks/{new string('x', 600)}", Cancel), HttpStatusCode.BadRequest),
            StringComparison.Ordinal);
        var free = await cluster.Http.PostAsJsonAsync("api/locks/free/break", new { reason = "a test" }, Cancel);
        Assert.Contains("free has no holder", await DetailAsync(free, HttpStatusCode.Conflict), StringComparison.Ordinal);
        Assert.NotEmpty(await DetailAsync(
            await cluster.Http.PostAsJsonAsync("api/locks/free/break", new { why = "a test" }, Cancel), HttpStatusCode.BadRequest));
    }

    /// <summary>Filters the list until it is empty, checks that the filters are in the URL, and clears them.</summary>
    private static async Task FilterAsync(Tab tab)
    {
        await tab.Page.GetByLabel("Name, process or owner").FillAsync("cat");
        await Expect(tab.Page.Locator("[data-lock='orders/42']")).ToHaveCountAsync(0);
        await Expect(tab.Page.Locator("[data-lock='catalogue']")).ToBeVisibleAsync();
        await tab.Page.GetByLabel("Kind").SelectOptionAsync("Semaphore");
        await Expect(tab.Page.GetByText("Nothing matches")).ToBeVisibleAsync();
        Assert.EndsWith("/locks?search=cat&kind=Semaphore", tab.Page.Url, StringComparison.Ordinal);
        await tab.GoAsync("/locks?search=cat&kind=Semaphore");
        await Expect(tab.Page.GetByLabel("Name, process or owner")).ToHaveValueAsync("cat");
        await tab.ShootAsync("locks-nothing-matches");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Clear the filters" }).ClickAsync();
        await Expect(tab.Page.Locator("[data-lock='orders/42']")).ToBeVisibleAsync();
    }

    private static async Task<string> DetailAsync(HttpResponseMessage response, HttpStatusCode status)
    {
        Assert.Equal(status, response.StatusCode);
        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        return (await response.Content.ReadFromJsonAsync<JsonElement>(Cancel)).GetProperty("detail").GetString() ?? "";
    }

    private async Task<ProgramRun> HoldAsync(string name, params string[] options)
    {
        var user = Use(name, options);
        await UsedAsync(user, name, locks => locks.EnumerateArray().Any());
        return user;
    }

    private async Task WaitForAsync(string name, int waiters) =>
        await UsedAsync(Use(name), name, locks => locks.EnumerateArray().Any(l => l.GetProperty("waiters").GetArrayLength() == waiters));

    private ProgramRun Use(string name, params string[] options)
    {
        var user = cluster.Run(["lock", "run", name, .. options, "--", "sleep", "600"]);
        _users.Add(user);
        return user;
    }

    private async Task UsedAsync(ProgramRun user, string name, Func<JsonElement, bool> isRight) => await Polling.UntilAsync(
        () =>
        {
            user.ThrowIfEnded();
            return cluster.Http.GetFromJsonAsync<JsonElement>($"api/locks?prefix={Uri.EscapeDataString(name)}");
        },
        isRight,
        $"{name} to be used");
}
