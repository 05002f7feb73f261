using System.Reflection;
using System.Runtime.Loader;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;
using Microsoft.Extensions.Configuration;

namespace Cluster.Tests.Data;

/// <summary>
/// A user's program that runs in this process. The silos do not have its assembly, so they load an upload, with static fields of its own.
/// </summary>
internal sealed class UserProgram : IDisposable
{
    private const string Usings = "using System; using System.Collections.Concurrent; using System.Collections.Frozen; "
        + "using System.Collections.Generic; using System.Collections.Immutable; using System.Globalization; using System.Linq; "
        + "using System.Text; using System.Text.Json.Nodes; using System.Text.RegularExpressions; using System.Threading; "
        + "using System.Threading.Tasks; using Cluster.Data; using Cluster.Graphs; using Cluster.Streams; using System.Text.Json; "
        + "using Microsoft.Extensions.Configuration; ";

    private readonly TemporaryFolder _folder = new();
    private readonly Assembly _assembly;

    public UserProgram(string source, OptimizationLevel level = OptimizationLevel.Debug)
    {
        var name = $"Program{Guid.NewGuid():N}";
        var compilation = CSharpCompilation.Create(
            name,
            [CSharpSyntaxTree.ParseText(Usings + source, path: "Program.cs", encoding: Encoding.UTF8)],
            CompilerReferences.Get(typeof(IConfiguration).Assembly.Location, typeof(ConfigurationBuilder).Assembly.Location),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level));
        using (var file = File.Create(_folder.File($"{name}.dll")))
        using (var symbols = File.Create(_folder.File($"{name}.pdb")))
        {
            var result = compilation.Emit(file, symbols, options: new(debugInformationFormat: DebugInformationFormat.PortablePdb));
            Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(found => found.Severity == DiagnosticSeverity.Error)));
        }

        _assembly = new AssemblyLoadContext(name).LoadFromAssemblyPath(_folder.File($"{name}.dll"));
    }

    public T Call<T>(string type, string method, params object[] arguments) =>
        (T)_assembly.GetType(type)!.GetMethod(method)!.Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;

    public void Dispose() => _folder.Dispose();
}
