using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Tests the saga pages: the list and its filters, the history, the form, and the operator's actions on a stuck saga.</summary>
[Collection(ClusterCollection.Name)]
public sealed class SagasTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task List_WhoseBrowserIsAway_AsksTheSilosNothing_UntilItIsBack()
    {
        await cluster.HealthyAsync();
        var id = $"Away-{Guid.NewGuid():N}";
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync($"/sagas?search={id}");
        await Polling.UntilAsync(RecentSearchesAsync, searches => searches > 0, "the page to look for sagas");

        await tab.GoOfflineAsync();
        await Polling.UntilAsync(RecentSearchesAsync, searches => searches == 0, "the page to stop looking");
        using (var started = await cluster.Http.PostAsJsonAsync(
            "api/sagas", new { kind = "TripSaga", id, state = new { traveller = "Ada", destination = "Rome", budget = 1000 } }, Cancel))
        {
            started.EnsureSuccessStatusCode();
        }

        await tab.GoOnlineAsync();
        await Expect(tab.Page.Locator($"a[href$='sagas/{id}']")).ToBeVisibleAsync();

        // Orleans' dashboard counts the calls of each method, second by second.
        async Task<int> RecentSearchesAsync()
        {
            const string Grain = "Cluster.Silo.Sagas.Hosting.SagaShardGrain";
            var methods = await cluster.Http.GetFromJsonAsync<JsonElement>($"orleans/GrainStats/{Grain}", Cancel);
            return methods.TryGetProperty($"{Grain}.FindAsync", out var seconds)
                ? seconds.EnumerateObject().TakeLast(6).Sum(second => second.Value.GetProperty("count").GetInt32())
                : 0;
        }
    }

    [LongFact]
    public async Task Page_OfAStuckSaga_LetsAnOperatorRetryAndSkipItsSteps_WithAReason()
    {
        await cluster.HealthyAsync();
        var place = $"Atlantis-{Guid.NewGuid().ToString("N")[..6]}";

        // Put strings in the flight and payment counters, so that every attempt at these steps fails with an error, not a refusal.
        await WriteAsync($"trips/{place}/flight");
        await WriteAsync($"trips/{place}/income");
        using (var started = await cluster.Http.PostAsJsonAsync(
            "api/sagas",
            new { kind = "TripSaga", id = place, state = new { traveller = "Ada", destination = place, budget = 1000 } },
            Cancel))
        {
            started.EnsureSuccessStatusCode();
        }

        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync($"/sagas/{place}");
        var flight = tab.Page.Locator(".saga-step", new() { Has = tab.Page.GetByText("flight", new() { Exact = true }) });
        var stuck = tab.Page.Locator(".notice.bad");
        await Expect(stuck).ToContainTextAsync("Stuck at flight: ");
        using (var canceled = await cluster.Http.PostAsJsonAsync($"api/sagas/{place}/cancel", new { reason = "no flights" }, Cancel))
            canceled.EnsureSuccessStatusCode();

        await Expect(stuck).ToContainTextAsync("Stuck compensating flight: ");
        await Expect(stuck).ToContainTextAsync($"Stuck compensating flight: {await flight.Locator(".saga-error").TextContentAsync()}");
        await Expect(stuck).ToContainTextAsync(new Regex(@"Started [\d-]+ [\d:]+ UTC"));
        await StylesAreLoadedAsync(tab);
        await tab.ShootBothWidthsAsync("saga-stuck");
        await tab.NavigateAsync("/sagas?since=1h", "Sagas");
        await Expect(tab.Page.Locator($"a[href$='{place}']")).ToContainTextAsync("flight: ");
        await tab.ShootBothWidthsAsync("sagas");
        await tab.NavigateAsync($"/sagas/{place}", place);

        await AnswerAsync(tab, flight.GetByRole(AriaRole.Button, new() { Name = "Retry now" }), "Retry now", "once more, says a test");
        await Expect(tab.Page.Locator(".saga-audit")).ToContainTextAsync("once more, says a test");
        await AnswerAsync(tab, flight.GetByRole(AriaRole.Button, new() { Name = "Skip" }), "Skip", "she swims, says a test");
        await Expect(tab.Page.Locator(".saga-audit")).ToContainTextAsync("she swims, says a test");
        await Expect(flight).ToContainTextAsync("skipped");
    }

    [LongFact]
    public async Task List_IsNarrowedDownByTheAddress_AndLeadsBack()
    {
        await cluster.HealthyAsync();
        var place = $"Oslo-{Guid.NewGuid().ToString("N")[..6]}";
        await StartAsync(place, $"{place}-poor", budget: 100, stock: 5);
        await StartAsync(place, $"{place}-rich", budget: 1000, stock: 5);

        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sagas");
        await tab.Page.GetByLabel("ID", new() { Exact = true }).FillAsync(place);
        await Expect(tab.Page).ToHaveURLAsync($"{cluster.Url}/sagas?search={place}");
        await Expect(tab.Page.Locator(".saga-row")).ToHaveCountAsync(2);
        await tab.Page.GetByLabel("State").SelectOptionAsync("Compensated");
        await Expect(tab.Page.Locator(".saga-row")).ToHaveCountAsync(1);
        await Expect(tab.Page.Locator(".saga-row")).ToContainTextAsync($"{place}-poor");
        await Expect(tab.Page).ToHaveURLAsync($"{cluster.Url}/sagas?search={place}&state=Compensated");
        await tab.Page.GoBackAsync();
        await Expect(tab.Page.Locator(".saga-row")).ToHaveCountAsync(2);
        await tab.Page.GetByLabel("State").SelectOptionAsync("Needs attention");
        await Expect(tab.Page.GetByText("Nothing matches")).ToBeVisibleAsync();
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Clear the filters" }).ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync($"{cluster.Url}/sagas");

        using var answer = await cluster.Http.GetAsync($"api/sagas?search={place}&kind=TripSaga&limit=1", Cancel);
        Assert.Equal(["2"], answer.Headers.GetValues("Total-Count"));
    }

    [LongFact]
    public async Task Page_OfACompensatedSaga_ShowsItsHistory_AndParallelStepsBesideEachOther()
    {
        await cluster.HealthyAsync();
        var place = $"<b>Rome</b> {Guid.NewGuid().ToString("N")[..6]}";
        var id = $"rome-{Guid.NewGuid().ToString("N")[..6]}";
        await StartAsync(place, id, budget: 100, stock: 5, earlier: 30);

        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync($"/sagas/{id}");
        await StylesAreLoadedAsync(tab);
        var (hotel, car) = (await BoxAsync(tab, "hotel"), await BoxAsync(tab, "car"));
        Assert.Equal(hotel.X, car.X);
        Assert.NotEqual(hotel.Y, car.Y);
        await Expect(tab.Page.Locator(".flow-stage")).ToHaveCountAsync(4);
        await Expect(tab.Page.Locator(".saga-step", new() { HasText = "ticket" })).ToContainTextAsync("not run");
        await using var show = cluster.Run("saga", "show", id);
        Assert.True(await show.HasEndedAsync());
        Assert.Matches("ticket +not run", show.Output);

        var history = tab.Page.GetByRole(AriaRole.Region, new() { Name = "History" });
        await Expect(history.Locator("[data-run]")).ToHaveCountAsync(7);
        await Expect(history.Locator("[data-run=payment]")).ToContainTextAsync("the trip costs 800");
        await Expect(history.Locator("[data-run=flight][data-operation=Compensate]")).ToContainTextAsync("compensated");
        var flight = history.Locator("[data-run=flight][data-operation=Run]");
        await flight.Locator("summary").First.ClickAsync();
        await Expect(flight.Locator("dl")).ToContainTextAsync("\"booked\"");
        await flight.Locator(".long-value summary").First.ClickAsync();
        await Expect(flight.Locator(".long-value pre").First).ToContainTextAsync($"\"destination\": \"{place}\"");
        await tab.ShootBothWidthsAsync("saga-history");
    }

    [LongFact]
    public async Task Form_OffersTheFieldsOfTheFirstState_AndStartsTheSaga()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sagas/new");
        var state = tab.Page.GetByLabel("Initial state");
        await Expect(state).ToHaveValueAsync(
            new Regex("\"traveller\": \"\",\\s+\"destination\": \"\",\\s+\"budget\": 1000"));
        await tab.Page.GetByText("Field types").ClickAsync();
        await Expect(tab.Page.Locator(".state-fields dl")).ToContainTextAsync("integer");
        await tab.ShootBothWidthsAsync("saga-new");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start" }).ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "History" })).ToBeVisibleAsync();
    }

    [LongFact]
    public async Task Page_OfASagaThatWaits_SendsASignal_AndTerminatesIt()
    {
        await cluster.HealthyAsync();
        var id = $"Bergen-{Guid.NewGuid().ToString("N")[..6]}";
        await StartAsync(id, $"{id}-first", budget: 1000, stock: 10);
        var state = new { traveller = "Ada", destination = id, coolingOff = "14.00:00:00" };
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync("api/sagas", new { kind = "TripWithApprovalSaga", id, state }));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync($"api/sagas/{id}/signal", new { name = "approval" }));

        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync($"/sagas/{id}");
        await Expect(tab.Page.Locator(".flow")).ToContainTextAsync("times out in 2 d 23 h");
        await Expect(tab.Page.Locator(".saga-step").Last).ToContainTextAsync("not started");
        await Expect(tab.Page.Locator("[data-run=approval] .run-state")).ToHaveTextAsync("awaiting signal");
        await tab.ShootBothWidthsAsync("saga-waiting");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Send signal" }).ClickAsync();
        var dialog = tab.Page.GetByRole(AriaRole.Dialog);
        await dialog.GetByLabel("Payload").FillAsync("{}");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Send" }).ClickAsync();
        await Expect(dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("does not fit");
        await tab.ShootAsync("saga-signal", fullPage: false);
        await dialog.GetByLabel("Payload").FillAsync("""{"approved":true,"name":"<b>Grace</b>"}""");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Send" }).ClickAsync();
        await Expect(tab.Page.Locator(".flow")).ToContainTextAsync("<b>Grace</b>");
        await Expect(tab.Page.Locator(".flow")).ToContainTextAsync("ends in 13 d 23 h");
        await Expect(dialog).ToHaveCountAsync(0);

        await AnswerAsync(tab, tab.Page.GetByRole(AriaRole.Button, new() { Name = "Terminate" }), "Terminate", "given up");
        await Expect(tab.Page.Locator(".notice")).ToContainTextAsync("given up. Steps that stay done: flight.");
        var (same, another) = (new { approved = true, name = "<b>Grace</b>" }, new { approved = false, name = "Bob" });
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync($"api/sagas/{id}/signal", new { name = "approval", payload = same }));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync($"api/sagas/{id}/signal", new { name = "approval", payload = another }));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync($"api/sagas/{id}/terminate", new { reason = "again" }));
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync("api/sagas", new { kind = "TripWithApprovalSaga", id = $"{id}-2", state }));
        Assert.Equal(HttpStatusCode.OK, await PostAsync($"api/sagas/{id}-2/terminate", new { reason = "by mistake" }));

        foreach (var more in (string[])[$"{id}-x1", $"{id}-x2", $"{id}-y"])
            await PostAsync("api/sagas", new { kind = "TripWithApprovalSaga", id = more, state });
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("api/sagas/terminate", new { reason = "all" }));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("api/sagas/terminate", new { reason = "typo", search = id, name = "x" }));
        await tab.GoAsync($"/sagas?search={id}-x");
        await Expect(tab.Page.GetByText("Unfinished:")).ToBeVisibleAsync();
        await tab.ShootBothWidthsAsync("sagas-bulk");
        await AnswerAsync(tab, tab.Page.GetByRole(AriaRole.Button, new() { Name = "Terminate" }), "Terminate sagas", "given up");
        await Expect(tab.Page.GetByText("2 changed, 0 refused")).ToBeVisibleAsync();
        using var unseen = new HttpRequestMessage(HttpMethod.Post, "api/sagas/terminate");
        unseen.Content = JsonContent.Create(new { reason = "not listed", search = id });
        unseen.Headers.IfMatch.ParseAdd("\"one\", \"another\"");
        using var refused = await cluster.Http.SendAsync(unseen, Cancel);
        Assert.StartsWith($$"""{"changed":[],"refused":{"{{id}}-y":""", await refused.Content.ReadAsStringAsync(Cancel));
        using var rest = await cluster.Http.PostAsJsonAsync("api/sagas/terminate", new { reason = "the rest", search = id }, Cancel);
        Assert.StartsWith($$"""{"changed":["{{id}}-y"]""", await rest.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);

        Assert.Equal(HttpStatusCode.Accepted, await PostAsync("api/sagas", new { kind = "TripWithCompanionSaga", id = $"{id}-3", state }));
        await tab.NavigateAsync($"/sagas/{id}-3", $"{id}-3");
        await Expect(tab.Page.Locator(".flow a")).ToHaveCountAsync(2);
        await tab.ShootBothWidthsAsync("saga-parent");
        await tab.Page.Locator(".flow a").First.ClickAsync();
        await Expect(tab.Page.Locator(".flow")).ToContainTextAsync("times out in 2 d 23 h");
        await AnswerAsync(tab, tab.Page.GetByRole(AriaRole.Button, new() { Name = "Cancel saga" }), "Cancel saga", "not wanted");
        await Expect(tab.Page.Locator(".notice.warn")).ToContainTextAsync("not wanted");
        await tab.Page.GoBackAsync();
        await Expect(tab.Page.Locator(".notice.warn")).ToContainTextAsync("The child saga rolled back");

        async Task<HttpStatusCode> PostAsync(string path, object body)
        {
            using var answer = await cluster.Http.PostAsJsonAsync(path, body, Cancel);
            return answer.StatusCode;
        }
    }

    /// <summary>Sets the stock, books a trip and waits for the saga to finish.</summary>
    private async Task StartAsync(string place, string id, int budget, int stock, int earlier = 0)
    {
        using var host = await cluster.ConnectAsync();
        var client = host.Services.GetRequiredService<ClusterClient>();
        foreach (var what in new[] { "flight", "hotel", "car" })
        {
            await client.Registers.Get<Guarded<int>>($"trips/{place}/{what}")
                .WriteAsync(new Guarded<int> { Value = stock }, cancellationToken: Cancel);
        }

        using var started = await cluster.Http.PostAsJsonAsync(
            "api/sagas",
            new
            {
                kind = "TripSaga",
                id,
                state = new
                {
                    traveller = "Ada",
                    destination = place,
                    budget,
                    booked = Enumerable.Range(1, earlier).Select(number => $"earlier {number}"),
                },
            },
            Cancel);
        started.EnsureSuccessStatusCode();
        await client.Sagas.Get(id).WaitAsync(Cancel);
        await host.StopAsync(Cancel);
    }

    /// <summary>The page requests its style sheet only when it renders the saga.</summary>
    private static async Task StylesAreLoadedAsync(Tab tab) => await Polling.UntilAsync(
        () => tab.Page.EvaluateAsync<bool>("() => !!document.querySelector('link[rel=stylesheet][href*=sagas]')?.sheet"),
        isLoaded => isLoaded,
        "the styles of sagas");

    private static async Task<LocatorBoundingBoxResult> BoxAsync(Tab tab, string step) =>
        (await tab.Page.Locator(".saga-step", new() { Has = tab.Page.GetByText(step, new() { Exact = true }) }).BoundingBoxAsync())!;

    private async Task WriteAsync(string register)
    {
        using var written = await cluster.Http.PutAsJsonAsync(
            $"api/registers/{Uri.EscapeDataString(register)}", new { value = "no number" }, Cancel);
        written.EnsureSuccessStatusCode();
    }

    /// <summary>Clicks a button, enters the required reason in the dialog, and confirms.</summary>
    private static async Task AnswerAsync(Tab tab, ILocator button, string action, string reason)
    {
        await button.ClickAsync();
        var question = tab.Page.GetByRole(AriaRole.Dialog);
        var yes = question.GetByRole(AriaRole.Button, new() { Name = action, Exact = true });
        await Expect(yes).ToBeDisabledAsync();
        await question.GetByLabel("Reason").FillAsync(reason);
        await tab.ShootAsync($"saga-{action.Split(' ')[0].ToLowerInvariant()}", fullPage: false);
        await yes.ClickAsync();
        await Expect(question).ToHaveCountAsync(0);
    }
}
