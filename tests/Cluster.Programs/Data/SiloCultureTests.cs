using System.Globalization;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Data;

/// <summary>The cultures that a user's functions get in the silo executable.</summary>
public sealed class SiloCultureTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact(Timeout = 120_000)]
    public async Task Silo_OnAGermanMachine_HasNamedCulturesAndTimeZones_AndThatOfTheProgram()
    {
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        await using var silos = await StartAsync("LC_ALL", "de_DE.UTF-8");
        var cluster = await silos.ConnectAsync(Token);
        string[] lines = ["caf\u00e9", "cafe\u0301"];
        var text = cluster.Data.ReadText(_folder.Write("words.txt", string.Join('\n', lines)));

        var written = await text.Select(line => new { Text = Describe(line), Default = decimal.Parse("1.5") })
            .WriteJsonAsync(_folder.File("out.jsonl"), Token);

        Assert.Equal(lines.Select(Describe), await text.Select(line => Describe(line)).ToListAsync(Token));
        Assert.Contains("\"Default\":1.5", await File.ReadAllTextAsync(_folder.File("out.jsonl"), Token), StringComparison.Ordinal);
        Assert.Empty(written.Warnings);
    }

    [Fact(Timeout = 120_000)]
    public async Task Silo_WithoutIcu_Starts_RefusesANamedCulture_AndWarnsOtherwise()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "ICU is part of the other operating systems.");

        // The loader finds these empty files first, and gives up.
        var libraries = Directory.GetDirectories("/usr/lib", "*-linux-*").Concat(["/usr/lib", "/usr/lib64"]).Where(Directory.Exists);
        foreach (var library in libraries.SelectMany(folder => Directory.GetFiles(folder, "libicu*.so*")))
            _folder.Write($"lib/{Path.GetFileName(library)}", "");

        await using var silos = await StartAsync("LD_LIBRARY_PATH", _folder.File("lib"));
        var cluster = await silos.ConnectAsync(Token);

        var lengths = cluster.Data.ReadText(_folder.Write("words.txt", "cafe\u0301")).Select(line => new { line.Normalize().Length });
        CultureInfo.CurrentCulture = new("de-DE");
        var refusal = await Assert.ThrowsAsync<Cluster.Data.JobFailedException>(() => lengths.CountAsync(Token));
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        var written = await lengths.WriteJsonAsync(_folder.File("out.jsonl"), Token);

        Assert.Contains("de-DE, which a silo lacks", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("Install libicu", Assert.Single(written.Warnings), StringComparison.Ordinal);
        Assert.Contains("Install libicu", silos.Silos[0].Output, StringComparison.Ordinal);
    }

    private static string Describe(string line) => string.Join(
        ' ',
        line.Normalize().Length,
        CultureInfo.InvariantCulture.CompareInfo.Compare(line, "cafe", CompareOptions.IgnoreNonSpace),
        (int)(decimal.Parse("1,5", CultureInfo.GetCultureInfo("de-DE")) * 10),
        TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin").BaseUtcOffset,
        TimeZoneInfo.FindSystemTimeZoneById("Tokyo Standard Time").BaseUtcOffset);

    private Task<SiloProcesses> StartAsync(string variable, string value) => SiloProcesses.StartShippedAsync(
        Token, new Dictionary<string, string> { [variable] = value, ["Cluster__Files__Folders"] = _folder.Path }, count: 1);
}
