namespace ClusterActors.FleetTests.Page;

/// <summary>Reads and operates the dashboard in a tab.</summary>
internal static class DashboardTab
{
    /// <summary>Waits until an element that matches a selector contains a text.</summary>
    public static Task ShowsAsync(this BrowserTab page, string selector, string text) =>
        page.HoldsAsync($"[...document.querySelectorAll('{selector}')].some(each => each.textContent.includes('{text}'))");

    /// <summary>Waits until the table of servers has these names and states, in the order of the names.</summary>
    public static Task ListsAsync(this BrowserTab page, params string[] servers) => page.HoldsAsync(
        "[...document.querySelectorAll('.servers .server')].map(row => `${row.querySelector('.name').textContent} ${row.cells[1].textContent.slice(2)}`)"
        + $".sort().join() === '{string.Join(',', servers)}'");

    /// <summary>Waits for a field, and enters a value as a user would.</summary>
    public static Task EnterAsync(this BrowserTab page, string selector, string value) => page.HoldsAsync(
        $"[...document.querySelectorAll('{selector}')].slice(0, 1).some(field => "
        + $"Object.assign(field, {{ value: '{value}' }}).dispatchEvent(new Event(field.options ? 'change' : 'input')))");

    /// <summary>Sends the second click of a double click to a button.</summary>
    public static Task ClickAgainAsync(this BrowserTab page, string selector) => page.HoldsAsync(
        $"[...document.querySelectorAll('{selector}')].some(button => "
        + "[button.dispatchEvent(new MouseEvent('click', { detail: 2, bubbles: true, cancelable: true }))])");

    /// <summary>Lets the requests whose address contains a text reach the server, and then fail. It replaces an earlier call.</summary>
    public static Task LoseRepliesAsync(this BrowserTab page, string part) => page.RunAsync(
        "window.realFetch ??= fetch, window.fetch = (url, init) => "
        + $"realFetch(url, init).then(reply => String(url).includes('{part}') ? Promise.reject(new TypeError('Failed to fetch')) : reply)");

    public static async Task SignInAsync(this BrowserTab page, string secret)
    {
        await page.EnterAsync("[name=secret]", secret);
        await page.PressAsync("form .first", "Sign in");
    }
}
