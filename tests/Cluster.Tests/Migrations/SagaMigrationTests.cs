using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Cluster.Silo.Storage;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cluster.Tests.Migrations;

/// <summary>The records are as 0.5.0 serialized them, for a child saga whose only step is named go.</summary>
public sealed class SagaMigrationTests
{
    private const string Running = """
        IOhAC29yZGVyAQVBGTEyMzQ1Njc4OWFiYwkDATEB7EE2a3FSZWFkT25seUxpc3RJbnRlcmZhY2VDb2RlY2AxW1tDbHVzdGVyLlNhZ2FzLlN0ZXBSZWNvcmRdXQAHIegI
        AwHBAcEBwQEBAUEFZ2/BAQEBCQMJwQHBAQEBwQEBAQEBwQEBAcEBCQMB4CDoCAMBwQHBAcEBAQFBj1tvbmx5IGEgbGF0ZXIgdmVyc2lvbiBvZiBDbHVzdGVyIGNhbiBy
        ZWFkIHRoaXMgc2FnYTogdXBncmFkZSB0aGlzIHNpbG9dwQEBAQkDAcEBwQEBAcEBAQEBAcEBAQHBAQkDAeDAOeBBAcEBIYAAgLX39X+fCIEAAAAAAAAAAODBATEBSUMr
        jDtDbHVzdGVyLlNhZ2FzLk91dGJveE1lc3NhZ2VbXeAxARciMdxBQ2x1c3Rlci5TYWdhcy5TYWdhSW50ZXJ2ZW50aW9uW13gwQEh6EAhAAAAAAAAAAAAAAAAAAAAAAEB
        4DEB3blrtTtDbHVzdGVyLlNhZ2FzLlN0ZXBSdW5SZWNvcmRbXeAh6EANcGFyZW50QQdhYmMBBeABAcEB4A==
        """;

    /// <summary>The outcome in the register, which names the page 1/0.</summary>
    private const string Archived = """
        IOhAC29yZGVyAQVBGTEyMzQ1Njc4OWFiYwkDCTEB7EE2a3FSZWFkT25seUxpc3RJbnRlcmZhY2VDb2RlY2AxW1tDbHVzdGVyLlNhZ2FzLlN0ZXBSZWNvcmRdXQADIegI
        AwHBAcEBwQEBAUEVW2FyY2hpdmVkXcEBAQEJAwHBAcEBAQHBAQEBAQHBAQEBwQEJAwHg4EEBwQEhgACAtff1f58IgQAAAAAAAAAA4MEBMQFJQyuMO0NsdXN0ZXIuU2Fn
        YXMuT3V0Ym94TWVzc2FnZVtd4DEBFyIx3EFDbHVzdGVyLlNhZ2FzLlNhZ2FJbnRlcnZlbnRpb25bXeDBASHoQCEAAAAAAAAAAAAAAAAAAAAAAQHgMQHduWu1O0NsdXN0
        ZXIuU2FnYXMuU3RlcFJ1blJlY29yZFtd4CHoQA1wYXJlbnRBB2FiYwEF4AEBQQcxLzDg
        """;

    /// <summary>A page with the terminated saga a.</summary>
    private const string Page = """
        i+AAAICqqqrq3xkMDMINAuIQp4C4qcU1ABzAYvHYLm5gJweIAAdwPxoYQIibiVsYuIGqh5qaQ/gpPO4BEIdjXE5+iKNe7hEAerRDXAPClrf1LMW6ulsYYTjHYThMDAd6
        ouMcEVL2BwEv9kh0o32lC9bw4+Po7Pzicnh1fUPzPPAOI/zGw+XzlKmYyHpzXzVmLA3rBeWcqILzxyhNk7ptDOvBjEpqBjPDqynnShdZ1vPDru/BwsICiP1SWQCBF1hY
        ABZARdki8ODEBm98pErWG0GiJsNarFk3lZJCLQQVLZGTFJqpEOapakRDJd2KdlVqKriNVNUqs8AOvcSRp1WGrV0Mi3Db2+7+/14/+289wdVZRBgnp+93Sf0ie520Zq5e
        HrhpqOQ0cxGOTqLveFAsN9Srcs3SVEqmmbMIu1EIwJYTcBF+vpY7kswzw6tpK72kTpq5sBsdrEizNPEezXP4DrBwbg==
        """;

    private static readonly Serializer Serializer =
        new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Running, 3, "go")]
    [InlineData(Archived, 1, "")]
    public void Record_WithFakeSteps_KeepsOnlyItsOwn(string bytes, int stored, string names)
    {
        var record = Read(bytes);
        var migrated = record.Migrated();

        Assert.Equal((stored, names), (record.Steps.Count, string.Join(' ', migrated.Steps.Select(step => step.Name))));
        Assert.Same(migrated.Steps, migrated.Migrated().Steps);
    }

    [LongFact]
    public async Task Sagas_StoredWithFakeSteps_Continue_AndShowOnlyTheirOwnSteps()
    {
        await using var cluster = new EmbeddedCluster();
        var silo = (await cluster.StartSiloAsync("silo-1", builder => builder.AddSaga<WaitingSaga>())).Services;
        var sagas = silo.GetRequiredService<ClusterClient>().Sagas;
        var model = await sagas.StartAsync("waiting", $"{Guid.NewGuid():N}", new Waits { Nap = TimeSpan.FromDays(1) }, Token);
        var asleep = await Eventually.GivesAsync(() => ReadAsync(model.Id), record => record.IsIdle);
        await WriteAsync("asleep", asleep with { Steps = [.. asleep.Steps, Read(Running).Steps[^1]] });
        await WriteAsync("a", Read(Archived));
        var page = GrainId.Create("saga-archive", $"{SagaShards.Of("a")}/1/0");
        await new JsonRow(silo.GetRequiredKeyedService<IGrainStorage>("Default"), "sagas", page)
            .WriteAsync($"\"{Page.ReplaceLineEndings("")}\"", null);

        await sagas.Get("asleep").SkipAsync("nap", "no need to wait", cancellationToken: Token);

        Assert.Equal(asleep.Steps.Select(step => step.Name), (await ReadAsync("asleep")).Steps.Select(step => step.Name));
        Assert.Equal("go", Assert.Single((await sagas.Get("a").GetStatusAsync(Token)).Steps).Name);

        Register<SagaRecord> Of(string id) => silo.GetRequiredService<ClusterRegisters>().GetReserved<SagaRecord>(ReservedNames.Sagas + id);

        async Task<SagaRecord> ReadAsync(string id) => (await Of(id).ReadAsync(cancellationToken: Token)).Value!;

        async Task WriteAsync(string id, SagaRecord record) => await Of(id).WriteAsync(record, cancellationToken: Token);
    }

    private static SagaRecord Read(string bytes) => Serializer.Deserialize<SagaRecord>(Convert.FromBase64String(bytes))!;
}
