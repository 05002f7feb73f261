using Cluster.Registers;

namespace Cluster.Dashboard;

/// <summary>The paths under the dashboard's base address.</summary>
internal static class Urls
{
    // Links are relative to the base address, so that they also work below a path.
    public const string Overview = "./";
    public const string Resources = "resources";
    public const string Silos = "silos";
    public const string Jobs = "jobs";
    public const string Learning = "learning";
    public const string Locks = "locks";
    public const string Registers = "registers";
    public const string Sagas = "sagas";
    public const string NewSaga = "sagas/new";
    public const string Transactions = "transactions";
    public const string NewJob = "jobs/new";
    public const string ApiReferenceLink = "scalar";
    public const string OrleansLink = "orleans";

    // Routes begin with a slash.
    public const string SignIn = "/sign-in";
    public const string ProviderSignIn = "/sign-in/oidc";
    public const string SignInLink = "/login";
    public const string SignOut = "/sign-out";
    public const string Error = "/error";
    public const string NotFound = "/not-found";
    public const string Api = "/api";
    public const string ApiReference = "/" + ApiReferenceLink;
    public const string Orleans = "/" + OrleansLink;

    /// <summary>Whether a request gets a JSON response instead of a page.</summary>
    public static bool IsForPrograms(HttpContext context) =>
        context.Request.Path.StartsWithSegments(Api) || context.Request.Path.StartsWithSegments(Orleans);

    /// <summary>Prevents open redirects: "//elsewhere" and "https://elsewhere" lead to the overview.</summary>
    public static string Local(string? url) => url is ['/', not ('/' or '\\'), ..] && !url.Any(char.IsControl) ? url : "/";

    public static string Lock(string name, bool isSemaphore) =>
        $"{Locks}?name={Uri.EscapeDataString(name)}{(isSemaphore ? "&semaphore=true" : "")}";

    public static string Register(string name, RegisterType type) =>
        $"{Registers}?name={Uri.EscapeDataString(name)}{(type == RegisterType.Value ? "" : $"&type={type}")}";

    public static string Folder(string? path) => string.IsNullOrEmpty(path) ? "files" : $"files?path={Uri.EscapeDataString(path)}";

    public static string File(string path) => $"api/file?path={Uri.EscapeDataString(path)}";

    public static string Saga(string id) => $"{Sagas}/{Uri.EscapeDataString(id)}";

    public static string Transaction(string name) => $"{Transactions}?name={Uri.EscapeDataString(name)}";

    public static string Job(string id) => $"{Jobs}/{Uri.EscapeDataString(id)}";
}
