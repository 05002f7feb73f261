using Cluster.Learning;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Tests.Learning;

/// <summary>Programs can keep results in registers. These are the bytes that 0.5.0 wrote, with null for some empty lists.</summary>
public sealed class StoredResultTests
{
    [Fact]
    public void Prediction_StoredWithoutWarnings_HasAnEmptyList()
    {
        var prediction = Read<ModelPrediction>("IOhAA2HBATEB3Rm+GxFkb3VibGVbXeABCcEB4A==");

        Assert.Equal(("a", 2, 0), (prediction.Label, prediction.Version, prediction.Warnings.Count));
    }

    [Fact]
    public void Score_StoredWithoutCurves_HasEmptyLists()
    {
        var score = Read<ModelScore>(
            "IOiAAAAAAAAA8D8BCTEBEroUJztDbHVzdGVyLkxlYXJuaW5nLkNsYXNzU2NvcmVbXeAxAfxxvFVpU3lzdGVtLkNvbGxlY3Rpb25zLkdlbmVyaWMuSVJlYWRPbmx5"
            + "TGlzdGAxW1tsb25nXV1bXeDBAcEBwQHBAcEBwQHBAeA=");

        Assert.Equal((2, 0, 0), (score.Rows, score.Curves.Count, score.Warnings.Count));
    }

    [Fact]
    public void Report_StoredWithoutValidation_HasEmptyLists()
    {
        var report = Read<ModelReport>(
            "IOhAA3kpNQADQQN44Ck14AEJMQGcvUbObVN5c3RlbS5Db2xsZWN0aW9ucy5HZW5lcmljLklSZWFkT25seUxpc3RgMVtbZG91YmxlXV1bXeAxAd0ZvhsRZG91Ymxl"
            + "W13g2QUTwQEBBUEHU1ZD2QUTwQHBAcEBxzcBwQHEAccfAccVAeA=");

        Assert.Equal("SVC", report.Estimator);
        Assert.Equal((0, 0, 0), (report.ValidationScores.Count, report.EmptyColumns.Count, report.Warnings.Count));
    }

    private static T Read<T>(string stored)
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        return services.GetRequiredService<Serializer>().Deserialize<T>(Convert.FromBase64String(stored))!;
    }
}
