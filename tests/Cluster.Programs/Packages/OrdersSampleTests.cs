using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Xml.Linq;
using Npgsql;

namespace Cluster.Programs.Packages;

/// <summary>Builds samples/Orders from the packages, and runs three instances of it over PostgreSQL.</summary>
public sealed class OrdersSampleTests(ITestOutputHelper output) : IDisposable
{
    private const int Orders = 10_000;
    private const int Stock = 9_000;
    private const int Customers = 100;
    private const int Price = 250;
    private const int Deposit = Orders / Customers * Price;

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromMinutes(1) };
    private readonly List<Process> _instances = [];
    private readonly string[] _addresses = [.. FreePorts.Take(3).Select(port => $"http://127.0.0.1:{port}")];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        foreach (var instance in _instances)
        {
            instance.Kill();
            instance.WaitForExit();
            instance.Dispose();
        }

        _http.Dispose();
        _folder.Dispose();
    }

    [LongestFact]
    public async Task TenThousandOrdersForOneProduct_WhileASiloIsKilled_LeaveStockMoneyAndRowsInAgreement()
    {
        await using var postgres = await PostgresServer.TryStartAsync("max_prepared_transactions=300", "max_connections=320");
        Assert.SkipWhen(postgres is null, PostgresServer.WhyNot);
        var program = await BuildAsync();
        await using var database = NpgsqlDataSource.Create(postgres.ConnectionString);
        foreach (var address in _addresses)
            await StartAsync(program, address, postgres.ConnectionString);
        (await _http.PostAsJsonAsync($"{_addresses[0]}/products/lamp", new { Price, Stock }, Token)).EnsureSuccessStatusCode();
        for (var customer = 0; customer < Customers; customer++)
            (await _http.PostAsync($"{_addresses[1]}/wallets/c{customer}?amount={Deposit}", null, Token)).EnsureSuccessStatusCode();

        var (clock, repeats) = (Stopwatch.StartNew(), 0);
        await Parallel.ForAsync(0, Orders, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (number, _) =>
        {
            if (number == Orders / 3)
                _instances[0].Kill();
            if (number == Orders * 2 / 3)
                await StartAsync(program, _addresses[0], postgres.ConnectionString);
            Interlocked.Add(ref repeats, await PlaceAsync(number));
        });
        await Eventually.TrueAsync(async () => await CountAsync("\"Orders\" WHERE \"Status\" = 'paid'") == 0, "all sagas have ended");
        await Eventually.TrueAsync(async () => await CountAsync("pg_prepared_xacts") == 0, "nothing is prepared");
        output.WriteLine($"{Orders} orders in {clock.Elapsed.TotalSeconds:0} s; {repeats} requests were repeated after an error");

        Assert.Equal(Orders, await CountAsync("\"Orders\""));
        Assert.Equal(Stock, await CountAsync("\"Orders\" WHERE \"Status\" = 'shipped'"));
        Assert.Equal(Stock, await CountAsync("\"Shipments\""));
        Assert.Equal(Stock, await CountAsync("\"Orders\" WHERE \"Id\" IN (SELECT \"OrderId\" FROM \"Shipments\")"));
        Assert.Equal(0, await _http.GetFromJsonAsync<int>($"{_addresses[0]}/products/lamp/stock", Token));
        for (var customer = 0; customer < Customers; customer++)
        {
            var shipped = await CountAsync($"\"Orders\" WHERE \"Status\" = 'shipped' AND \"Customer\" = 'c{customer}'");
            Assert.Equal(Deposit - (shipped * Price), await _http.GetFromJsonAsync<long>($"{_addresses[2]}/wallets/c{customer}", Token));
        }

        async Task<long> CountAsync(string rows)
        {
            await using var command = database.CreateCommand($"SELECT count(*) FROM {rows}");
            return (long)(await command.ExecuteScalarAsync(Token))!;
        }
    }

    /// <summary>Sends an order to one instance after another until it is accepted. Returns the number of server errors.</summary>
    private async Task<int> PlaceAsync(int number)
    {
        var (id, errors) = (Guid.NewGuid(), 0);
        for (var attempt = 0; attempt < 300; attempt++)
        {
            try
            {
                using var response = await _http.PutAsJsonAsync(
                    $"{_addresses[(number + attempt) % 3]}/orders/{id}",
                    new { Customer = $"c{number % Customers}", Product = "lamp", Quantity = 1 },
                    Token);
                if (response.StatusCode != HttpStatusCode.InternalServerError)
                {
                    Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
                    return errors;
                }

                errors++;
                await Task.Delay(200, Token);
            }
            catch (HttpRequestException)
            {
                // This is the instance that was killed.
            }
        }

        throw new TimeoutException($"No instance has accepted order {number}.");
    }

    private async Task<string> BuildAsync()
    {
        var packages = new PackedLibraries(_folder.Path);
        await packages.PackAsync(
            ["Cluster", .. PackedLibraries.Silo, "Cluster.Transactions.Postgres",
            "Cluster.EntityFrameworkCore"]);
        await packages.WriteAsync("Orders", "", ["Cluster.Silo", "Cluster.EntityFrameworkCore"], "Microsoft.NET.Sdk.Web");
        foreach (var file in Directory.GetFiles(Path.Combine(Repository.Root, "samples", "Orders"), "*.cs"))
            File.Copy(file, _folder.File($"Orders/{Path.GetFileName(file)}"), overwrite: true);

        const string Provider = "Npgsql.EntityFrameworkCore.PostgreSQL";
        var version = XDocument.Load(Path.Combine(Repository.Root, "Directory.Packages.props")).Descendants("PackageVersion")
            .Single(package => package.Attribute("Include")!.Value == Provider).Attribute("Version")!.Value;
        await PackedLibraries.DotnetAsync(_folder.File("Orders"), [], "add", "package", Provider, "--version", version, "--no-restore");
        await PackedLibraries.DotnetAsync(_folder.File("Orders"), [], "build", "-warnaserror", "--output", "out");
        return _folder.File("Orders/out/Orders.dll");
    }

    private async Task StartAsync(string program, string address, string database)
    {
        var start = new ProcessStartInfo("dotnet", [program, "--urls", address, "--ConnectionStrings:shop", database])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
        };
        var instance = Process.Start(start)!;
        _instances.Add(instance);
        instance.BeginOutputReadLine();
        await Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    using var response = await _http.GetAsync($"{address}/orders/{Guid.Empty}", Token);
                    return response.StatusCode == HttpStatusCode.NotFound;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            $"{address} answers");
    }
}
