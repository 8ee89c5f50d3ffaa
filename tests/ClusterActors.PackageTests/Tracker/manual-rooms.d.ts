// The rooms of the React example in docs/develop/blazor-and-react.md.
export interface Rooms {
  board: {
    id: string;
    calls: { AddComment: { input: { text: string }; reply: void } };
    view: { title: string };
    entry: { text: string };
    presence: readonly string[];
  };
}
