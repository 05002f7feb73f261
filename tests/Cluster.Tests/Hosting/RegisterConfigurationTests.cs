using Cluster.Tests.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Cluster.Tests.Hosting;

public sealed class RegisterConfigurationTests : IAsyncDisposable
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly CollectedLog _log = new();
    private ClusterClient _writer = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Options_FollowTheRegisters_ThroughABadValueAndAnOutage()
    {
        var silo = await _cluster.StartSiloAsync("silo-1");
        _writer = await _cluster.StartClientAsync();
        await Task.WhenAll(WriteAsync("Shop/Discount", 0.25), WriteAsync("shop/name", "Ada's"), WriteAsync("Shop/Sizes", new int[2]));
        var host = await _cluster.StartHostAsync(builder =>
        {
            builder.Configuration["Shop:Name"] = "from the file";
            builder.Configuration["Cluster:Registers:Timeout"] = "00:00:01";
            builder.Logging.AddProvider(_log);
            builder.Services.AddCluster(builder.Configuration).Configure<Shop>(builder.Configuration.GetSection("Shop"));
            builder.AddClusterConfiguration("config/");
            Assert.Equal("from the file", builder.Configuration.GetSection("Shop").Get<Shop>()!.Name);
        });
        var shop = host.Services.GetRequiredService<IOptionsMonitor<Shop>>();
        Assert.Equal((0.25, "Ada's"), (shop.CurrentValue.Discount, shop.CurrentValue.Name));
        await LoggedAsync("Shop:Discount, shop:name was read before");
        await LoggedAsync("'config/Shop/Sizes' is left out");

        await _writer.Registers.Get<string>("config/shop/name").DeleteAsync(cancellationToken: Token);
        await Eventually.TrueAsync(() => shop.CurrentValue.Name == "from the file", "the deletion has arrived");
        await WriteAsync("Shop/Stock", "many");
        await LoggedAsync("keeps its last good value of Shop:Stock");
        Assert.Equal(0, shop.CurrentValue.Stock);
        await WriteAsync("Shop/Stock", "3");
        await Eventually.TrueAsync(() => host.Services.GetRequiredService<IConfiguration>()["Shop:Stock"] == "3", "the repair has arrived");

        await _cluster.StopAsync(silo);
        await LoggedAsync("keeps its last values");
        Assert.Equal((0.25, 3), (shop.CurrentValue.Discount, shop.CurrentValue.Stock));
        await _cluster.StartSiloAsync("silo-1");
        _writer = await _cluster.StartClientAsync();
        await WriteAsync("Shop/Discount", 0.5);
        await Eventually.TrueAsync(() => shop.CurrentValue.Discount == 0.5, "changes arrive again");
    }

    [LongestFact]
    public async Task ConnectedClient_GivesTheValuesAtOnce_AndLaterChanges()
    {
        await _cluster.StartSiloAsync("silo-1");
        _writer = await _cluster.StartClientAsync();
        await WriteAsync("Mode", "blue");
        await _writer.Registers.Get<string>("configs/Mode").WriteAsync("of another program", cancellationToken: Token);
        using var configuration = new ConfigurationManager();

        configuration.AddClusterRegisters(_writer, "config");
        Assert.Equal([new("Mode", "blue")], configuration.AsEnumerable());
        configuration.Sources.Insert(0, new Microsoft.Extensions.Configuration.Memory.MemoryConfigurationSource());
        await WriteAsync("Mode", "green");

        await Eventually.TrueAsync(() => configuration["mode"] == "green", "the change has arrived");

        await using var services = new ServiceCollection().Configure<Shop>(configuration).BuildServiceProvider();
        var shop = services.GetRequiredService<IOptionsMonitor<Shop>>();
        var isTried = false;
        using var reloads = ChangeToken.OnChange(
            ((IConfiguration)configuration).GetReloadToken, () => isTried |= configuration["Stock"] is not null);
        await WriteAsync("Stock", "1O");
        await WriteAsync("Name", "Ada's");

        // Without a host, each change publishes the bad value for a moment.
        await Eventually.TrueAsync(() => isTried && Record.Exception(AssertGood) is null, "only the good value stays");

        void AssertGood() => Assert.Equal(("Ada's", 0), (shop.CurrentValue.Name, shop.CurrentValue.Stock));
    }

    [LongestFact]
    public async Task BadValues_AreHeldBack_WhileOtherChangesArrive()
    {
        await _cluster.StartSiloAsync("silo-1");
        _writer = await _cluster.StartClientAsync();
        await Task.WhenAll(WriteAsync("Stock", "10"), WriteAsync("Discount", 0.25));
        var host = await _cluster.StartHostAsync(builder =>
        {
            builder.Services.AddCluster(builder.Configuration).AddOptions<Shop>().Bind(builder.Configuration)
                .Validate(shop => shop.Discount * shop.Stock < 5);
            builder.AddClusterConfiguration("config/");
        });

        await WriteAsync("Stock", "1O");
        await WriteAsync("Discount", 0.75);
        await WriteAsync("Name", "Ada's");
        await Eventually.TrueAsync(() => host.Services.GetRequiredService<IConfiguration>()["Name"] == "Ada's", "the change has arrived");
        Assert.Equal((10, 0.25), Read());

        await WriteAsync("Stock", "2");
        await Eventually.TrueAsync(() => Read() == (2, 0.75), "the values that fit together have arrived");

        (int, double) Read()
        {
            using var request = host.Services.CreateScope();
            var shop = request.ServiceProvider.GetRequiredService<IOptionsSnapshot<Shop>>().Value;
            return (shop.Stock, shop.Discount);
        }
    }

    private Task WriteAsync<T>(string key, T value) => _writer.Registers.Get<T>($"config/{key}").WriteAsync(value).AsTask();

    private Task LoggedAsync(string text) =>
        Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)), $"the log says: {text}");

    private sealed class Shop
    {
        public double Discount { get; set; }

        public string Name { get; set; } = "";

        public int Stock { get; set; }
    }
}
