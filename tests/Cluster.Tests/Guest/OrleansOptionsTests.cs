using System.Net;
using Cluster.Messaging.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Tests.Guest;

/// <summary>Orleans options that an application sets are kept, whether set before or after <c>AddCluster</c>.</summary>
public sealed class OrleansOptionsTests : IDisposable
{
    private static readonly IPEndPoint Unused = new(IPAddress.Loopback, 1);
    private static readonly TimeSpan Chosen = TimeSpan.FromSeconds(7);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>
    /// Sets every time-out and count of every options class of Orleans, so an option that we set in future is covered too.
    /// </summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void EveryOption_SetInCode_IsKept(bool isSilo, bool isFirst)
    {
        var options = new[] { typeof(ClusterOptions), typeof(SiloOptions) }
            .SelectMany(type => type.Assembly.GetExportedTypes())
            .Where(type => type is { Namespace: "Orleans.Configuration", IsAbstract: false } && type.GetConstructor([]) is not null)
            .Where(type => type.Name.EndsWith("Options", StringComparison.Ordinal))
            .Select(type => (IChosen)Activator.CreateInstance(typeof(ChosenValues<>).MakeGenericType(type))!)
            .ToList();
        Assert.Contains(options, one => one is ChosenValues<ClusterMembershipOptions>);

        using var host = Build(isSilo, isFirst, services => options.ForEach(one => one.Set(services)), ("CallTimeout", "00:00:03"));

        Assert.Empty(options.SelectMany(one => one.Overridden(host.Services)));
    }

    [Theory]
    [InlineData(true, null, null, 30)]
    [InlineData(true, "00:00:10", null, 10)]
    [InlineData(true, "00:00:10", "00:01:00", 60)]
    [InlineData(false, null, null, 30)]
    [InlineData(false, "00:00:10", null, 10)]
    [InlineData(false, "00:00:10", "00:01:00", 60)]
    public void ResponseTimeout_IsTheApplications_OrAnExplicitCallTimeout_OrOrleans(
        bool isSilo, string? call, string? response, int seconds)
    {
        using var host = Build(
            isSilo, true, _ => { }, ("Links", "true"), ("CallTimeout", call), ("Orleans:Messaging:ResponseTimeout", response));

        MessagingOptions messaging = isSilo ? Read<SiloMessagingOptions>(host) : Read<ClientMessagingOptions>(host);
        Assert.Equal(TimeSpan.FromSeconds(seconds), messaging.ResponseTimeout);
    }

    [Fact]
    public void CallTimeout_SetInCodeToItsDefault_CountsAsSet()
    {
        using var host = Build(
            false, true, services =>
                services.Configure<ClusterClientOptions>(own => own.CallTimeout = TimeSpan.FromSeconds(10)), ("Links", "true"));

        Assert.Equal(TimeSpan.FromSeconds(10), Read<ClientMessagingOptions>(host).ResponseTimeout);
    }

    [Theory]
    [InlineData(null, null, null, 500, 750, 1500)]
    [InlineData(null, 5000, null, 2500, 5000, 20_000)]
    [InlineData(3000, null, null, 3000, 3000, 6000)]
    [InlineData(null, null, 300, 200, 300, 300)]
    [InlineData(375, null, 3000, 375, 750, 3000)]
    public void Probes_PartlySet_FitWhatWasSet(int? min, int? probe, int? max, int expectedMin, int expectedProbe, int expectedMax)
    {
        using var host = Build(true, false, services => services.PostConfigure<ClusterMembershipOptions>(set =>
        {
            if (min is not null)
                set.MinProbeTimeout = TimeSpan.FromMilliseconds(min.Value);
            if (probe is not null)
                set.ProbeTimeout = TimeSpan.FromMilliseconds(probe.Value);
            if (max is not null)
                set.MaxProbeTimeout = TimeSpan.FromMilliseconds(max.Value);
        }));

        var found = Read<ClusterMembershipOptions>(host);
        Assert.Equal<double>(
            [expectedMin, expectedProbe, expectedMax],
            [found.MinProbeTimeout.TotalMilliseconds, found.ProbeTimeout.TotalMilliseconds, found.MaxProbeTimeout.TotalMilliseconds]);
    }

    [Fact]
    public void Port_SetToOrleansDefault_IsKeptByASecondSilo()
    {
        using var first = Build(true, true, _ => { });
        _ = Read<EndpointOptions>(first);
        using var second = Build(true, true, services => services.Configure<EndpointOptions>(endpoints => endpoints.SiloPort = 11111));

        Assert.Equal(11111, Read<EndpointOptions>(second).SiloPort);
    }

    [Fact]
    public void MaxMessageBodySize_SetLast_IsTheLimit()
    {
        using var host = Build(
            false, false, services =>
                services.PostConfigure<ClientMessagingOptions>(messaging => messaging.MaxMessageBodySize = 200 << 20));

        Assert.Equal(200 << 20, host.Services.GetRequiredService<MessageLimit>().Bytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ConnectionRetryFilter_OfTheApplication_IsKept(bool isFirst)
    {
        using var host = Build(false, isFirst, services => services.AddSingleton<IClientConnectionRetryFilter, NoRetries>());

        Assert.IsType<NoRetries>(host.Services.GetRequiredService<IClientConnectionRetryFilter>());
    }

    private static T Read<T>(IHost host)
        where T : class => host.Services.GetRequiredService<IOptions<T>>().Value;

    /// <summary>
    /// Builds a host without starting it. A key without a colon is relative to <c>Cluster:Silo</c> or <c>Cluster:Client</c>.
    /// </summary>
    private IHost Build(bool isSilo, bool isFirst, Action<IServiceCollection> application, params (string Key, string? Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ApplicationName = "Shop" });
        var own = isSilo ? "Cluster:Silo" : "Cluster:Client";
        builder.Configuration.AddInMemoryCollection(settings.Where(setting => setting.Value is not null).ToDictionary(
            setting => setting.Key.Contains(':', StringComparison.Ordinal) ? setting.Key : $"{own}:{setting.Key}",
            setting => setting.Value));
        if (isSilo)
            builder.UseOrleans(silo => Add(() => silo.AddCluster().UseSqlite(_folder.Path)));
        else
            builder.UseOrleansClient(client => Add(() => client.UseStaticClustering(Unused).Services.AddCluster(builder.Configuration)));
        return builder.Build();

        void Add(Action cluster)
        {
            if (isFirst)
                application(builder.Services);
            cluster();
            if (!isFirst)
                application(builder.Services);
        }
    }

    private interface IChosen
    {
        void Set(IServiceCollection services);

        IEnumerable<string> Overridden(IServiceProvider services);
    }

    private sealed class ChosenValues<T> : IChosen
        where T : class
    {
        // MessageLimit enforces MaxMessageBodySize in Orleans' place.
        private readonly List<(System.Reflection.PropertyInfo Property, object Value)> _values =
        [
            .. from property in typeof(T).GetProperties()
               where property.SetMethod?.IsPublic == true && property.Name != nameof(MessagingOptions.MaxMessageBodySize)
               where property.PropertyType == typeof(TimeSpan) || property.PropertyType == typeof(int)
               select (property, property.PropertyType == typeof(int) ? 7 : (object)Chosen),
        ];

        public void Set(IServiceCollection services) =>
            services.Configure<T>(options => _values.ForEach(chosen => chosen.Property.SetValue(options, chosen.Value)));

        public IEnumerable<string> Overridden(IServiceProvider services) =>
            from chosen in _values
            where !chosen.Value.Equals(chosen.Property.GetValue(services.GetRequiredService<IOptions<T>>().Value))
            select $"{typeof(T).Name}.{chosen.Property.Name}";
    }

    private sealed class NoRetries : IClientConnectionRetryFilter
    {
        public Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken) => Task.FromResult(false);
    }
}
