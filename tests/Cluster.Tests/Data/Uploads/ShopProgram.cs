using System.Diagnostics;
using Cluster.Tests.Hosting;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Cluster.Tests.Data.Uploads;

/// <summary>A user's program and its library. The program is rebuilt in place and runs in a separate process.</summary>
internal sealed class ShopProgram : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public ShopProgram()
    {
        // The program and its library take the places of two projects of these tests.
        foreach (var file in Directory.GetFiles(AppContext.BaseDirectory, "*.dll"))
            File.CreateSymbolicLink(_folder.File(Path.GetFileName(file)), file);
        Directory.CreateSymbolicLink(_folder.File("runtimes"), Path.Combine(AppContext.BaseDirectory, "runtimes"));
        foreach (var kind in (string[])["deps.json", "runtimeconfig.json"])
        {
            var text = File.ReadAllText(Path.ChangeExtension(typeof(ShopProgram).Assembly.Location, kind));
            File.WriteAllText(_folder.File($"Shop.{kind}"), text.Replace("Cluster.Tests", "Shop").Replace("Trips", "Prices"));
        }
    }

    /// <summary>
    /// Builds a program whose functions turn "tea" into "LABEL tea PRICE". The label is in the program, the price in the library.
    /// </summary>
    public void Build(string label, int price)
    {
        // The constant makes the library exceed the silos' message size limit.
        Compile("Prices", OutputKind.DynamicallyLinkedLibrary, $$"""
            public static class Prices
            {
                public const string Terms = "{{new string('x', 150_000)}}";
                public static string Of(string item) => item + " " + {{price}};
            }
            """);
        Compile("Shop", OutputKind.ConsoleApplication, $$"""
            using Cluster;
            using Cluster.Streams;

            await using var cluster = await ClusterClient.ConnectAsync();
            var lines = cluster.Data.ReadText(args[0]).Select(item => "{{label}} " + Prices.Of(item));
            System.Console.Write((await lines.ToListAsync())[0]);
            if (args.Length > 1)
            {
                await cluster.Streams.From(new TextFiles(args[1])).Select(item => "{{label}} " + Prices.Of(item))
                    .To(new TextOutput(args[2])).StartAsync("prices");
            }
            """, _folder.File("Prices.ref"));
    }

    /// <summary>Runs the pipeline over the first path. Given two more, starts the stream from one to the other.</summary>
    public async Task<string> RunAsync(EmbeddedCluster cluster, params string[] paths)
    {
        var token = TestContext.Current.CancellationToken;
        var start = new ProcessStartInfo("dotnet", [_folder.File("Shop.dll"), .. paths])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in cluster.ClientSettings)
            start.Environment[name.Replace(":", "__", StringComparison.Ordinal)] = value;
        using var program = Process.Start(start)!;
        try
        {
            Task<string>[] texts = [program.StandardOutput.ReadToEndAsync(token), program.StandardError.ReadToEndAsync(token)];
            await program.WaitForExitAsync(token).WaitAsync(TimeSpan.FromMinutes(3), token);
            Assert.True(program.ExitCode == 0, await texts[1]);
            return await texts[0];
        }
        finally
        {
            program.Kill();
        }
    }

    public void Dispose() => _folder.Dispose();

    private void Compile(string name, OutputKind kind, string source, params string[] libraries)
    {
        var compilation = CSharpCompilation.Create(
            name,
            [CSharpSyntaxTree.ParseText(source)],
            CompilerReferences.Get(libraries),
            new CSharpCompilationOptions(kind, deterministic: true));
        using var file = File.Create(_folder.File($"{name}.dll"));

        // Build against a reference assembly, as the SDK does, so that changing a library method's body leaves the program unchanged.
        using var reference = File.Create(_folder.File($"{name}.ref"));
        var result = compilation.Emit(file, metadataPEStream: reference, options: new(includePrivateMembers: false));
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
    }
}
