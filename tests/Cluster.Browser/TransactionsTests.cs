using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Tests the transactions page. A cluster client runs the transactions.</summary>
[Collection(ClusterCollection.Name)]
public sealed class TransactionsTests(RunningCluster cluster, Chromium chromium)
{
    private static readonly TransactionOptions LongTimeout = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Page_AfterTransactions_ShowsThem_WhyOneWasRunAgain_AndTheTimelineOfEach()
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var overtaken = await RunAsync(host.Services.GetRequiredService<ClusterClient>());
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/transactions");

        await Expect(tab.Page.Locator("[data-transaction]").Nth(4)).ToBeVisibleAsync();
        await Expect(tab.Page.Locator("[data-cause=Overtaken]")).ToBeVisibleAsync();
        await Expect(tab.Page.Locator("[data-participants='2']").First).ToContainTextAsync("register browser/from");
        await Expect(tab.Page.GetByRole(AriaRole.Img, new() { NameRegex = new("^Commits") })).ToBeVisibleAsync();
        await tab.ShootBothWidthsAsync("transactions-used");

        await tab.Page.GetByLabel("Transaction, grain, register or lock").FillAsync("browser/to");
        await Expect(tab.Page).ToHaveURLAsync(new System.Text.RegularExpressions.Regex("search=browser"));
        await tab.Page.GetByLabel("State").SelectOptionAsync("Aborted");
        await Expect(tab.Page.Locator("[data-transaction]")).ToHaveCountAsync(1);
        await tab.Page.GetByLabel("Kind").SelectOptionAsync("Lock");
        await Expect(tab.Page.GetByText("Nothing matches")).ToBeVisibleAsync();
        await tab.Page.GoBackAsync();
        await tab.Page.Locator($"[data-transaction='{overtaken}'] a").First.ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = overtaken, Level = 1 })).ToBeVisibleAsync();
        await Expect(tab.Page.Locator("[data-lane=coordinator] .dot.aborted")).ToBeVisibleAsync();
        await Expect(tab.Page.Locator("[data-touched]")).ToContainTextAsync("register browser/to");
        await Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Events" })).ToContainTextAsync("coordinator");
        await tab.ShootBothWidthsAsync("transaction");
        await host.StopAsync(Cancel);
    }

    /// <summary>Runs several transactions. One conflicts and is retried. Returns the name of its aborted attempt.</summary>
    private static async Task<string> RunAsync(ClusterClient client)
    {
        var (from, to) = (client.Registers.Get<int>("browser/from"), client.Registers.Get<int>("browser/to"));
        for (var amount = 1; amount <= 5; amount++)
        {
            await client.Transactions.RunAsync(
                async transaction =>
                {
                    transaction.Write(from, (await transaction.ReadAsync(from)).Value - amount);
                    transaction.Write(to, (await transaction.ReadAsync(to)).Value + amount);
                },
                LongTimeout,
                Cancel);
        }

        var overtaken = "";
        await client.Transactions.RunAsync(
            async transaction =>
            {
                transaction.Write(to, (await transaction.ReadAsync(from)).Value);
                if (transaction.Attempt > 1)
                    return;

                overtaken = transaction.Name;
                using var outside = ClusterTransaction.Suppress();
                await from.WriteAsync(7, cancellationToken: Cancel);
            },
            LongTimeout,
            Cancel);
        return overtaken;
    }
}
