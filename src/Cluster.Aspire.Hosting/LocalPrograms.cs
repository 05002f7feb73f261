using System.Reflection;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Terminal;

namespace Cluster.AspireHosting;

/// <summary>Configures silos, the dashboard and clients to run on this machine.</summary>
internal static class LocalPrograms
{
    public static T? Instance<T>(this IDistributedApplicationBuilder builder)
        where T : class =>
        (T?)builder.Services.FirstOrDefault(service => service.ServiceType == typeof(T))?.ImplementationInstance;

    /// <summary>Adds a program that comes with the package.</summary>
    public static IResourceBuilder<ExecutableResource> AddStockProgram(
        this IDistributedApplicationBuilder builder, string name, string program, int? port = null)
    {
        var assembly = builder.StockAssembly(program);
        var added = builder.AddExecutable(name, DotnetHost.Find(), Path.GetDirectoryName(assembly)!, "exec", assembly)
            .WithHttpEndpoint(port: port, isProxied: false)
            .WithOtlpExporter()
            .WithHttpHealthCheck("/health");
        return added.WithEnvironment(
            "ASPNETCORE_URLS", $"http://localhost:{added.GetEndpoint("http").Property(EndpointProperty.TargetPort)}");
    }

    /// <summary>Takes the default port of a dashboard on this machine. Returns null in publish mode.</summary>
    public static int? DashboardPort(this IDistributedApplicationBuilder builder) =>
        LocalRun.Of(builder) is { } run ? run.Ports.TakeFor(run.Folder.FolderPath) : null;

    /// <summary>Returns the path of a program that comes with the package.</summary>
    public static string StockAssembly(this IDistributedApplicationBuilder builder, string program)
    {
        var assembly = Path.Combine(builder.Recorded("Cluster.Programs") ?? "", program + ".dll");
        return File.Exists(assembly) ? assembly : throw new DistributedApplicationException(
            $"{assembly} is missing. Reference the package Cluster.Aspire.Hosting from the AppHost, and build the AppHost again.");
    }

    /// <summary>Adds a project with an HTTP port of its own. A launch profile would give all silos the same one.</summary>
    public static IResourceBuilder<ProjectResource> AddServingProject<TProject>(
        this IDistributedApplicationBuilder builder, string name, int? port = null)
        where TProject : IProjectMetadata, new() =>
#pragma warning disable CS0618 // AddDotnetProject would build and evaluate the project at each start (decision 31).
        builder.AddProject<TProject>(name, project => project.ExcludeLaunchProfile = project.ExcludeKestrelEndpoints = true)
#pragma warning restore CS0618
            .WithHttpEndpoint(port: port, isProxied: false);

    /// <summary>
    /// Lists a program in the control API, and passes it the data folder and the API's address. Does nothing in publish mode.
    /// </summary>
    public static IResourceBuilder<T> RunLocally<T>(this IResourceBuilder<T> program, string? group = null)
        where T : IResourceWithEnvironment, IResourceWithArgs
    {
        var (builder, name) = (program.ApplicationBuilder, program.Resource.Name);
        if (LocalRun.Of(builder) is not { } run)
            return program;

        var project = (program.Resource as ProjectResource)?.GetProjectMetadata();
        if (project is not null && ClusterApplication.OptionsOf(builder) is not null)
        {
            // Bypass "dotnet run", which takes seconds. Other AppHosts keep it, because IDEs need it to attach a debugger.
            var assembly = builder.AssemblyOf(project);
            program.WithAnnotation(
                new ExecutableAnnotation { Command = DotnetHost.Find(), WorkingDirectory = Path.GetDirectoryName(assembly)! })
                .WithArgs("exec", assembly);
        }

        var source = project is null ? "Cluster.Aspire.Hosting" : Path.GetFileNameWithoutExtension(project.ProjectPath);
        return program
            .WithoutHttpsCertificate()
            .WithAnnotation(new ShownAnnotation("project", group ?? name, source))
            .WithEnvironment(context => AddVariables(context.EnvironmentVariables, run, name));
    }

    /// <summary>Returns the path of a referenced project's output assembly.</summary>
    public static string AssemblyOf(this IDistributedApplicationBuilder builder, IProjectMetadata project) =>
        builder.Recorded($"Cluster.Assembly:{project.ProjectPath}") ?? throw new DistributedApplicationException(
            $"The assembly of {project.ProjectPath} is not known. Reference it from the AppHost, and give it one TargetFramework.");

    /// <summary>A path that the package's MSBuild targets have recorded.</summary>
    private static string? Recorded(this IDistributedApplicationBuilder builder, string key) =>
        builder.AppHostAssembly?.GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(metadata => metadata.Key == key)?.Value;

    private static void AddVariables(Dictionary<string, object> variables, LocalRun run, string name)
    {
        var environment = Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT")
            ?? Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT")
            ?? "Development";
        variables["ASPNETCORE_ENVIRONMENT"] = variables["DOTNET_ENVIRONMENT"] = environment;
        variables["Logging__Console__FormatterOptions__SingleLine"] = "true";
        variables["DOTNET_SYSTEM_CONSOLE_ALLOW_ANSI_COLOR_REDIRECTION"] = "false";
        variables["CLUSTER_DATA"] = run.Folder.FolderPath;
        variables["CLUSTER_CONTROL_URL"] = run.Control!.Url;
        variables["CLUSTER_CONTROL_TOKEN"] = run.Control.Token;
        variables[CommandText.Variable] = CommandText.OfAppHost(run.Folder.FolderPath);
        variables[RunRecord.Variable] = run.Folder.Run.Run;
        variables["Cluster__Data__JobAssemblies"] = Path.Combine(run.Folder.FolderPath, "jobs");
        variables["Cluster__Files__MainFolder"] = Path.Combine(run.Folder.FolderPath, "files");
        variables["Cluster__Data__WorkFolder"] = Path.Combine(run.Folder.FolderPath, "work", name);
    }
}
